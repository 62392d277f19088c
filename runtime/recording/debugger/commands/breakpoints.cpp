// The debugger's `break`, `delete`, `continue` and `reverse-continue` commands.
// A breakpoint is an SQL condition on recorded events, so these commands only
// move the cursor, and execute nothing.

#include "runtime/recording/debugger/commands/commands.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/table.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

answer list_breakpoints(session& debugger) {
  table all{{"breakpoint", "condition"}};
  for (const auto& [number, condition] : debugger.breakpoints())
    all.add({number, condition});
  return {all.empty() ? "no breakpoints; 'break CONDITION' sets one\n"
                      : all.text(),
          {{"breakpoints", all.json()}}};
}

/// Moves to the nearest event that matches any breakpoint, or else to the end
/// or the start of the recording.
answer run_to_breakpoint(session& debugger, words& in, bool forward) {
  expect_events(debugger);
  in.finish();
  auto& place = debugger.place();
  auto from = place.position();
  auto target = forward ? place.end() : place.start();
  std::optional<int64_t> hit;
  // Search for each breakpoint from the same position, and keep the nearest
  // hit.
  for (const auto& [number, condition] : debugger.breakpoints()) {
    event_query filter{debugger.file(), {condition}};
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
    debugger,
    hit
      ? fmt::format("breakpoint {}: {}", *hit, debugger.breakpoints().at(*hit))
      : fmt::format("the recording {} here", forward ? "ends" : "begins"));
  result.json["breakpoint"] = json_or_null(hit);
  return result;
}

} // namespace

answer break_command(session& debugger, words& in) {
  if (in.done())
    return list_breakpoints(debugger);
  // Compile the condition now, so that an invalid one is rejected at once.
  event_query valid{debugger.file(), {in.rest()}};
  const auto& condition = valid.clauses().condition;
  auto& all = debugger.breakpoints();
  auto number = all.empty() ? 1 : all.rbegin()->first + 1;
  all[number] = condition;
  return {fmt::format("breakpoint {}: {}\n", number, condition),
          {{"breakpoint", number}}};
}

answer delete_command(session& debugger, words& in) {
  auto number = in.accept_number();
  in.finish();
  if (!number)
    debugger.breakpoints().clear();
  else if (debugger.breakpoints().erase(*number) == 0)
    throw input_error(
      fmt::format("there is no breakpoint {}; 'break' lists them", *number));
  return list_breakpoints(debugger);
}

answer continue_command(session& debugger, words& in) {
  return run_to_breakpoint(debugger, in, /*forward=*/true);
}

answer reverse_continue_command(session& debugger, words& in) {
  return run_to_breakpoint(debugger, in, /*forward=*/false);
}

} // namespace caps
