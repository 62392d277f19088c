// The debugger's `diagnose`, `bisect` and `blame` commands. They find out why a
// run diverged, the first event after which the parameters meet a condition,
// and which sources changed a layer. They need node states at every event, so
// they re-execute the recording as `exact on` does.

#include "runtime/recording/debugger/commands/commands.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/attribution.hpp"
#include "runtime/recording/debugger/commands/node_lookup.hpp"
#include "runtime/recording/debugger/diagnosis/diagnosis.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/debugger/state_condition.hpp"
#include "runtime/recording/debugger/table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>

namespace caps {

namespace {

using json = nlohmann::ordered_json;

// -- bisect -------------------------------------------------------------------

/// Returns the positions of the run snapshots, which are cheap to seek to,
/// followed by the last event.
std::vector<int64_t> run_snapshot_positions(recording_file& file) {
  std::vector<int64_t> result;
  query rows{file,
             "SELECT DISTINCT sequence FROM snapshot WHERE kind = 'run' AND "
             "sequence BETWEEN ? AND ? ORDER BY sequence"};
  rows.bind(file.first()).bind(file.last() - 1);
  while (rows.next())
    result.push_back(rows.integer(0).value_or(0));
  result.push_back(file.last());
  return result;
}

json values_of(const state_condition& condition) {
  auto result = json::object();
  for (size_t i = 0; i < condition.terms().size(); ++i)
    result[condition.terms()[i].text] = condition.values()[i];
  return result;
}

std::string text_of(const json& values) {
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
  const json& before() const noexcept { return before_; }
  const json& after() const noexcept { return after_; }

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
    if (after >= file_.first())
      holds(after);
    else
      condition_.invalidate_all();
    before_ = after >= file_.first() ? values_of(condition_) : json(nullptr);
    // Only events that write parameters can change the condition. The first
    // event is always checked, because the condition may hold from the start.
    query rows{file_,
               "SELECT sequence, destination FROM event WHERE sequence > ? "
               "AND sequence <= ? AND (state IS NOT NULL OR sequence = ?) "
               "ORDER BY sequence"};
    rows.bind(after).bind(until).bind(file_.first());
    while (rows.next()) {
      auto event = rows.integer(0).value_or(0);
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
  json before_;
  json after_;
  int64_t evaluations_ = 0;
};

// -- blame --------------------------------------------------------------------

constexpr int64_t blamed_events_default = 100;

/// Returns infinity instead of NaN, so that norms can be sorted.
double norm_of(const std::vector<double>& values) {
  auto norm = statistics_of(values).norm;
  return std::isnan(norm) ? HUGE_VAL : norm;
}

/// The effect of one source's events on a layer.
struct blame {
  int64_t events = 0;
  int64_t writes = 0;
  /// The sum of the norms of all changes: the length of the path.
  double moved = 0;
  /// The norm of the largest change, and its event.
  double largest = 0;
  int64_t largest_at = 0;
  /// The sum of all changes.
  std::vector<double> change;

  void add(const std::vector<double>& next, int64_t event) {
    change.resize(next.size());
    std::ranges::transform(change, next, change.begin(), std::plus{});
    auto norm = norm_of(next);
    writes += norm > 0 ? 1 : 0;
    moved += norm;
    if (norm > largest) {
      largest = norm;
      largest_at = event;
    }
  }
};

/// Returns the events of a node in the three writes before `event`, whose
/// messages the node may not have applied yet.
std::vector<event_row> events_before(session& debugger,
                                     const event_row& event) {
  query rows{debugger.file(),
             fmt::format("SELECT {} FROM event WHERE sequence < ? AND "
                         "destination = ? ORDER BY sequence DESC",
                         event_columns)};
  rows.bind(event.sequence).bind(int64_t{event.destination});
  std::vector<event_row> result;
  for (int writes = 0; writes < 3 && rows.next();)
    writes += result.emplace_back(event_of(rows)).state ? 1 : 0;
  std::ranges::reverse(result);
  return result;
}

/// Returns a node's last `n` events up to the current position, oldest first.
std::vector<event_row> last_events_of(session& debugger, int64_t node,
                                      int64_t n) {
  query rows{debugger.file(),
             fmt::format("SELECT {} FROM event WHERE sequence <= ? AND "
                         "destination = ? ORDER BY sequence DESC LIMIT "
                         "?",
                         event_columns)};
  rows.bind(debugger.place().position()).bind(node).bind(n);
  std::vector<event_row> result;
  while (rows.next())
    result.push_back(event_of(rows));
  std::ranges::reverse(result);
  return result;
}

} // namespace

answer diagnose_command(session& debugger, words& in) {
  in.finish();
  auto found = diagnose(debugger.file(), {[&]() -> node_states& {
                          debugger.exact(true);
                          return debugger.states();
                        }});
  answer result{found.text(), found.json()};
  if (!found.findings.empty()) {
    debugger.place().to_event(found.findings.front().event);
    auto position = describe_position(debugger);
    result.text += position.text;
    result.json.update(position.json);
  }
  return result;
}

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

answer blame_command(session& debugger, words& in) {
  expect_events(debugger);
  const auto& node = read_node(debugger, in);
  auto layer = in.word("layer");
  auto count
    = in.accept("last") ? in.number("number of events") : blamed_events_default;
  in.finish();
  auto events = last_events_of(debugger, node.id, count);
  if (events.empty())
    throw input_error(fmt::format(
      "node {} has no events up to this position, or the requested count is 0",
      node.id));
  debugger.exact(true);
  // Throws if the layer does not exist.
  part_of(state_of(debugger, state_kind::weights, node.id), layer);
  // The first update in the range may apply messages that arrived before it, so
  // show the attribution some earlier events too.
  change_attribution changes{debugger.file(), debugger.states(), node.id};
  for (const auto& event : events_before(debugger, events.front()))
    changes.add(event);
  std::map<std::string, blame> all;
  blame total;
  for (const auto& event : events) {
    ++all[source_of(event)].events;
    changes.add(event);
    if (!event.state)
      continue;
    for (const auto& [source, change] : changes.split(layer)) {
      all[source].add(change, event.sequence);
      total.add(change, event.sequence);
    }
  }
  auto path = total.moved;
  std::vector<std::pair<std::string, blame>> rows{all.begin(), all.end()};
  std::ranges::stable_sort(rows, [](const auto& x, const auto& y) {
    return x.second.moved > y.second.moved;
  });
  table source_table{
    {"by", "events", "writes", "moved", "share", "net", "largest", "at event"}};
  for (const auto& [name, effect] : rows)
    source_table.add(
      {name, effect.events, effect.writes, effect.moved,
       // Comparing first avoids the NaN of infinity divided by infinity.
       path > 0 ? json(effect.moved == path ? 1 : effect.moved / path)
                : json(nullptr),
       norm_of(effect.change), effect.largest,
       effect.writes > 0 ? json(effect.largest_at) : json(nullptr)});
  auto net = norm_of(total.change);
  answer result;
  result.text
    = fmt::format("{} of node {} in its {} events from #{} to #{}:\n"
                  "{}  path length {:.6g}, net displacement {:.6g}\n",
                  layer, node.id, events.size(), events.front().sequence,
                  events.back().sequence, source_table.text(), path, net);
  result.json["node"] = node.id;
  result.json["layer"] = layer;
  result.json["first"] = events.front().sequence;
  result.json["last"] = events.back().sequence;
  result.json["by"] = source_table.json();
  result.json["moved"] = path;
  result.json["net"] = net;
  return result;
}

} // namespace caps
