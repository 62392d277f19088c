// The debugger's `views` command. A view is a numbered list of the live nodes,
// and each change of membership starts a new one. The recording logs views as
// notes of node -1, which stands for the whole run.

#include "runtime/recording/debugger/commands/commands.hpp"

#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/debugger/table.hpp"
#include "runtime/recording/format/query.hpp"

#include <string>

namespace caps {

answer views_command(session& debugger, words&) {
  auto here = debugger.place().position();
  table views{{"event", "time", "view"}};
  bool has_changed = false;
  query rows{debugger.file(),
             "SELECT sequence, time, text FROM note WHERE node = -1 AND "
             "text LIKE 'view %' ORDER BY id"};
  std::string now;
  while (rows.next()) {
    auto sequence = rows.number(0);
    if (sequence <= here) {
      has_changed = true;
      now = rows.text(2);
    }
    views.add({sequence, time_text(rows.number(1)), rows.text(2)});
  }
  answer result;
  result.text = views.empty()
                  ? "no membership changes: the run has only the initial view\n"
                  : views.text();
  if (!views.empty())
    result.text
      += has_changed ? "current: " + now + "\n" : "current: the initial view\n";
  result.json["views"] = views.json();
  return result;
}

} // namespace caps
