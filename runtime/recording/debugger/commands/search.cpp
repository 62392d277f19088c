// The debugger's `bisect` command, which finds the first event after which the
// parameters meet a condition. It needs node states at every event, so it
// re-executes the recording as `exact on` does.

#include "runtime/recording/debugger/commands/commands.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/state_condition.hpp"
#include "runtime/recording/format/query.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// Returns the positions of the run snapshots, which are cheap to seek to,
/// followed by the last event.
std::vector<int64_t> run_snapshot_positions(recording_file& file) {
  query rows{file,
             "SELECT DISTINCT sequence FROM snapshot WHERE kind = 'run' AND "
             "sequence BETWEEN ? AND ? ORDER BY sequence"};
  auto result = rows.bind(file.first()).bind(file.last() - 1).numbers();
  result.push_back(file.last());
  return result;
}

json_object values_of(const state_condition& condition) {
  auto result = json_object::object();
  for (size_t i = 0; i < condition.terms().size(); ++i)
    result[condition.terms()[i].text] = condition.values()[i];
  return result;
}

std::string text_of(const json_object& values) {
  std::string result;
  for (const auto& [term, value] : values.items())
    result += fmt::format("{}{} = {:.6g}", result.empty() ? "" : ", ", term,
                          value.is_number() ? value.get<double>() : NAN);
  return result;
}

/// Finds the first event after which a condition holds, assuming that it then
/// stays true.
class state_search {
public:
  state_search(session& debugger, state_condition& condition)
    : file_(debugger.file()), states_(debugger.states()),
      condition_(condition) {}

  /// Returns the event, or `nullopt` if the condition is false at the end of
  /// the recording.
  std::optional<int64_t> find() {
    // Seeking to an arbitrary event needs re-execution, so bisect only over the
    // run snapshots, and then scan forward between two of them.
    auto places = run_snapshot_positions(file_);
    if (!holds(places.back()))
      return std::nullopt;
    auto first = std::ranges::partition_point(
      places, [&](int64_t x) { return x != places.back() && !holds(x); });
    return walk(first == places.begin() ? file_.first() - 1 : *std::prev(first),
                *first);
  }

  /// The values of the terms before the event found (null for the first event)
  /// and after it.
  const json_object& before() const noexcept { return before_; }
  const json_object& after() const noexcept { return after_; }

  /// Returns the number of states evaluated.
  int64_t evaluations() const noexcept { return evaluations_; }

private:
  bool holds(int64_t event) {
    condition_.invalidate_all();
    ++evaluations_;
    return condition_.holds(states_, event);
  }

  /// Scans the events in (`after`, `until`]. The condition is false at `after`
  /// and true at `until`.
  int64_t walk(int64_t after, int64_t until) {
    condition_.invalidate_all();
    if (after >= file_.first()) {
      holds(after);
      before_ = values_of(condition_);
    }
    // Only events that write parameters can change the condition. The first
    // event is always checked, because the condition may hold from the start.
    query rows{file_,
               "SELECT sequence, destination FROM event WHERE sequence > ? "
               "AND sequence <= ? AND (state IS NOT NULL OR sequence = ?) "
               "ORDER BY sequence"};
    rows.bind(after).bind(until).bind(file_.first());
    while (rows.next()) {
      auto event = rows.number(0);
      auto node = rows.integer(1).value_or(-1);
      if (event != file_.first() && !condition_.depends_on(node))
        continue;
      condition_.invalidate(node);
      ++evaluations_;
      auto held = condition_.holds(states_, event);
      after_ = values_of(condition_);
      if (held)
        return event;
      before_ = after_;
    }
    // The condition is true at `until`, so the parameters must have changed
    // after the last write that the events show.
    holds(until);
    after_ = values_of(condition_);
    return until;
  }

  recording_file& file_;
  node_states& states_;
  state_condition& condition_;
  json_object before_;
  json_object after_;
  int64_t evaluations_ = 0;
};

} // namespace

answer bisect_command(session& debugger, words& in) {
  expect_events(debugger);
  if (in.done())
    throw input_error(
      "expected a condition, such as distance(3) > 1 or nan(any.conv2.weight)");
  state_condition condition{debugger.file(), in.rest()};
  debugger.exact(true);
  state_search search{debugger, condition};
  auto found = search.find();
  answer result;
  if (found) {
    debugger.place().to_event(*found);
    result = describe_position(debugger);
    result.text
      += fmt::format("  {}; before: {}\n", text_of(search.after()),
                     search.before().is_null() ? "start of the run"
                                               : text_of(search.before()));
  } else {
    result = describe_position(
      debugger,
      fmt::format("the condition is false after the last event #{} ({}); "
                  "bisect requires a condition that stays true once it is met",
                  debugger.file().last(), text_of(values_of(condition))));
  }
  result.json["found"] = found.has_value();
  result.json["before"] = search.before();
  result.json["after"] = found ? search.after() : values_of(condition);
  result.json["states"] = search.evaluations();
  return result;
}

} // namespace caps
