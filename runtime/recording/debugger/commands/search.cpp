// The `diagnose`, `bisect` and `blame` commands. They need node states at every
// event, so they re-execute the recording as `exact on` does.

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
  query q{file, "SELECT DISTINCT sequence FROM snapshot WHERE kind = 'run' AND "
                "sequence BETWEEN ? AND ? ORDER BY sequence"};
  q.bind(file.first()).bind(file.last() - 1);
  while (q.next())
    result.push_back(q.integer(0).value_or(0));
  result.push_back(file.last());
  return result;
}

json values_of(const state_condition& x) {
  auto result = json::object();
  for (size_t i = 0; i < x.terms().size(); ++i)
    result[x.terms()[i].text] = x.values()[i];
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
  state_search(session& s, state_condition& condition)
    : file_(s.file()), states_(s.states()), condition_(condition) {}

  /// Returns the event, or `nullopt` if the condition is false at the end of
  /// the recording.
  std::optional<int64_t> find() {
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
    query q{file_, "SELECT sequence, destination FROM event WHERE sequence > ? "
                   "AND sequence <= ? AND (state IS NOT NULL OR sequence = ?) "
                   "ORDER BY sequence"};
    q.bind(after).bind(until).bind(file_.first());
    while (q.next()) {
      auto event = q.integer(0).value_or(0);
      auto node = q.integer(1).value_or(-1);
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
    // An unrecorded write followed the last recorded one.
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
double norm_of(const std::vector<double>& x) {
  auto norm = statistics_of(x).norm;
  return std::isnan(norm) ? HUGE_VAL : norm;
}

/// The effect of one source's events on a layer.
struct blame {
  int64_t events = 0;
  int64_t writes = 0;
  double moved = 0;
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
std::vector<event_row> events_before(session& s, const event_row& event) {
  query q{s.file(), fmt::format("SELECT {} FROM event WHERE sequence < ? AND "
                                "destination = ? ORDER BY sequence DESC",
                                event_columns)};
  q.bind(event.sequence).bind(int64_t{event.destination});
  std::vector<event_row> result;
  for (int writes = 0; writes < 3 && q.next();)
    writes += result.emplace_back(event_of(q)).state ? 1 : 0;
  std::ranges::reverse(result);
  return result;
}

/// Returns a node's last `n` events up to the current position, oldest first.
std::vector<event_row> last_events_of(session& s, int64_t node, int64_t n) {
  query q{s.file(), fmt::format("SELECT {} FROM event WHERE sequence <= ? AND "
                                "destination = ? ORDER BY sequence DESC LIMIT "
                                "?",
                                event_columns)};
  q.bind(s.place().position()).bind(node).bind(n);
  std::vector<event_row> result;
  while (q.next())
    result.push_back(event_of(q));
  std::ranges::reverse(result);
  return result;
}

} // namespace

answer diagnose_command(session& s, words& in) {
  in.finish();
  auto found = diagnose(s.file(), {[&]() -> node_states& {
                          s.exact(true);
                          return s.states();
                        }});
  answer result{found.text(), found.json()};
  if (!found.findings.empty()) {
    s.place().to_event(found.findings.front().event);
    auto position = describe_position(s);
    result.text += position.text;
    result.json.update(position.json);
  }
  return result;
}

answer bisect_command(session& s, words& in) {
  expect_events(s);
  if (in.done())
    throw input_error(
      "expected a condition, such as distance(3) > 1 or nan(any.conv2.weight)");
  state_condition condition{s.file(), in.rest()};
  s.exact(true);
  state_search search{s, condition};
  auto found = search.find();
  answer result;
  if (found) {
    s.place().to_event(*found);
    result = describe_position(s);
    result.text
      += fmt::format("  {}; before: {}\n", text_of(search.after()),
                     search.before().is_null() ? "start of the run"
                                               : text_of(search.before()));
  } else {
    result = describe_position(
      s,
      fmt::format("the condition is false after the last event #{} ({}); "
                  "bisect requires a condition that stays true once it is met",
                  s.file().last(), text_of(values_of(condition))));
  }
  result.json["found"] = found.has_value();
  result.json["before"] = search.before();
  result.json["after"] = found ? search.after() : values_of(condition);
  result.json["states"] = search.evaluations();
  return result;
}

answer blame_command(session& s, words& in) {
  expect_events(s);
  const auto& node = read_node(s, in);
  auto layer = in.word("layer");
  auto n
    = in.accept("last") ? in.number("number of events") : blamed_events_default;
  in.finish();
  auto events = last_events_of(s, node.id, n);
  if (events.empty())
    throw input_error(fmt::format(
      "node {} has no events up to this position, or the requested count is 0",
      node.id));
  s.exact(true);
  part_of(state_of(s, state_kind::weights, node.id), layer);
  change_attribution changes{s.file(), s.states(), node.id};
  for (const auto& event : events_before(s, events.front()))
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
  for (const auto& [name, x] : rows)
    source_table.add(
      {name, x.events, x.writes, x.moved,
       path > 0 ? json(x.moved == path ? 1 : x.moved / path) : json(nullptr),
       norm_of(x.change), x.largest,
       x.writes > 0 ? json(x.largest_at) : json(nullptr)});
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
