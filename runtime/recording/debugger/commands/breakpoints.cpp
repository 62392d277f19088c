// The `break`, `delete`, `continue` and `reverse-continue` commands.

#include "runtime/recording/debugger/commands/commands.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/table.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

answer list_breakpoints(session& s) {
  table all{{"breakpoint", "condition"}};
  for (const auto& [number, condition] : s.breakpoints())
    all.add({number, condition});
  answer result;
  result.text
    = all.empty() ? "no breakpoints; 'break CONDITION' sets one\n" : all.text();
  result.json["breakpoints"] = all.json();
  return result;
}

answer run_to_breakpoint(session& s, words& in, bool forward) {
  expect_events(s);
  in.finish();
  auto& place = s.place();
  auto from = place.position();
  auto target = forward ? place.end() : place.start();
  std::optional<int64_t> hit;
  for (const auto& [number, condition] : s.breakpoints()) {
    event_query filter{s.file(), {condition, {}, {}}};
    place.to_position(from);
    if (!(forward ? place.until(filter) : place.until_back(filter)))
      continue;
    if (auto at = place.position();
        !hit || (forward ? at < target : at > target)) {
      target = at;
      hit = number;
    }
  }
  place.to_position(target);
  auto result = describe_position(
    s, hit ? fmt::format("breakpoint {}: {}", *hit, s.breakpoints().at(*hit))
           : fmt::format("the recording {} here", forward ? "ends" : "begins"));
  result.json["breakpoint"] = hit ? nlohmann::ordered_json(*hit) : nullptr;
  return result;
}

} // namespace

answer break_command(session& s, words& in) {
  if (in.done())
    return list_breakpoints(s);
  event_query valid{s.file(), {in.rest(), {}, {}}};
  const auto& condition = valid.clauses().condition;
  auto& all = s.breakpoints();
  auto number = all.empty() ? 1 : all.rbegin()->first + 1;
  all[number] = condition;
  answer result;
  result.text = fmt::format("breakpoint {}: {}\n", number, condition);
  result.json["breakpoint"] = number;
  return result;
}

answer delete_command(session& s, words& in) {
  auto number = in.accept_number();
  in.finish();
  if (!number)
    s.breakpoints().clear();
  else if (s.breakpoints().erase(*number) == 0)
    throw input_error(
      fmt::format("there is no breakpoint {}; 'break' lists them", *number));
  return list_breakpoints(s);
}

answer continue_command(session& s, words& in) {
  return run_to_breakpoint(s, in, true);
}

answer reverse_continue_command(session& s, words& in) {
  return run_to_breakpoint(s, in, false);
}

} // namespace caps
