#include "runtime/recording/debugger/commands/commands.hpp"

#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/debugger/table.hpp"
#include "runtime/recording/format/query.hpp"

#include <string>

namespace caps {

answer views_command(session& s, words&) {
  auto here = s.place().position();
  table views{{"event", "time", "view"}};
  bool holds = false;
  query q{s.file(), "SELECT sequence, time, text FROM note WHERE node = -1 AND "
                    "text LIKE 'view %' ORDER BY id"};
  std::string now;
  while (q.next()) {
    auto sequence = q.integer(0).value_or(0);
    if (sequence <= here) {
      holds = true;
      now = q.text(2);
    }
    views.add({sequence, time_text(q.integer(1).value_or(0)), q.text(2)});
  }
  answer result;
  result.text = views.empty()
                  ? "no membership changes: the run has only the initial view\n"
                  : views.text();
  if (!views.empty())
    result.text
      += holds ? "current: " + now + "\n" : "current: the initial view\n";
  result.json["views"] = views.json();
  return result;
}

} // namespace caps
