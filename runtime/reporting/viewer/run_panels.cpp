// Computes the JSON data for the viewer's timeline, graph and charts,
// downsampled to screen resolution. Times are in nanoseconds. A lane is one
// node's row in the timeline, and a span a period with one activity. An event
// `travels` if it is a message between two nodes. ui/src/api.ts documents the
// fields. NaN and infinity are sent as null.

#include "runtime/reporting/viewer/run_panels.hpp"

#include "runtime/engine/planning/scenario_change.hpp"
#include "runtime/reporting/viewer/node_spread.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <span>
#include <utility>

namespace caps {

namespace {

using json = nlohmann::ordered_json;

/// Number of spans per node used to estimate the step time.
constexpr size_t sampled_spans_max = 100;

/// Number of steps or rounds in `run_panels::opening`.
constexpr int32_t opening_steps = 3;

/// A straggler computes at least this many times as long as the median node.
constexpr double straggler_ratio = 1.4;

/// Appends `part`, and replaces the periods in `window` in which the node is
/// offline. Returns false if `to` grows beyond `limit`.
bool append_part(const client_availability& availability, size_t node,
                 activity_part part, time_window window, size_t limit,
                 json& to) {
  while (part.begin < part.end && to.size() <= limit) {
    auto status = part.activity == node_activity::down
                    ? client_availability::status{}
                    : availability.at(node, std::max(part.begin, window.from));
    auto end
      = status.until > window.to ? part.end : std::min(part.end, status.until);
    if (status.is_online)
      to.push_back({part.begin, end, part.activity, part.node});
    else
      to.push_back({part.begin, end, node_activity::offline, -1});
    part.begin = end;
  }
  return to.size() <= limit;
}

/// Lists the parts of a node's spans in `window`; `nullopt` if there are more
/// than `limit` spans, or three times as many parts.
std::optional<json> parts_json(const run_timeline& own, size_t node,
                               time_window window, size_t limit) {
  auto result = json::array();
  // Appends the parts that `timeline` has within `valid`.
  auto append = [&](const run_timeline& timeline, time_window valid) {
    const auto& all = timeline.spans()[node].all();
    auto begin = first_after(all, std::max(window.from, valid.from));
    auto end = std::ranges::upper_bound(begin, all.end(),
                                        std::min(window.to, valid.to), {},
                                        &timeline_span::begin);
    if (std::cmp_greater(end - begin, limit))
      return false;
    for (const auto& span : std::span{begin, end})
      for (auto part : timeline.parts_of(node, span)) {
        part.begin = std::max(part.begin, valid.from);
        part.end = std::min(part.end, valid.to);
        if (!append_part(own.availability(), node, part, window, 3 * limit,
                         result))
          return false;
      }
    return true;
  };
  int64_t forked = 0;
  if (auto shared = own.fork_point();
      shared != indexed_event::no_event
      && window.from < own.events()[shared].time) {
    forked = own.events()[shared].time;
    if (!append(own.as_of(shared), {0, forked}))
      return std::nullopt;
  }
  if (!append(own, {forked, client_availability::never}))
    return std::nullopt;
  return result;
}

/// Returns `summarize_spans`, with '_' where the node is offline.
std::string shades_of(const run_timeline& timeline, size_t node,
                      time_window window, size_t columns) {
  auto result = summarize_spans(timeline.spans()[node].all(), window.from,
                                window.to, columns);
  auto width = static_cast<double>(window.to - window.from)
               / static_cast<double>(columns);
  for (size_t i = 0; i < columns; ++i) {
    auto middle
      = window.from + std::llround(width * (static_cast<double>(i) + 0.5));
    if (result[i] != '!' && middle >= 0 && middle <= timeline.events().end()
        && !timeline.availability().at(node, middle).is_online)
      result[i] = '_';
  }
  return result;
}

/// Returns the mean duration in nanoseconds of a node's computations that begin
/// at the event `first` or later, and end before `last`; 0 if there is none.
double mean_compute_time(const run_timeline& timeline, size_t node,
                         uint32_t first, uint32_t last) {
  const auto& events = timeline.events();
  auto count = std::ranges::count_if(events.of_node(node), [&](uint32_t i) {
    return i < last && events.is_computation(events[i])
           && events[i].cause >= first;
  });
  int64_t sum = 0;
  for (uint32_t begin = 0; const auto& span : timeline.spans()[node].all())
    if (std::exchange(begin, span.last) >= first && span.last < last
        && span.activity == node_activity::computing)
      sum += span.end - span.begin;
  return count == 0 ? 0 : static_cast<double>(sum) / static_cast<double>(count);
}

/// Returns a digit for each of `columns` equal time bins: the `node_activity`
/// of the main part of the node's longest wait there.
std::string main_causes(const run_timeline& timeline, size_t node,
                        time_window window, size_t columns) {
  const auto& spans = timeline.spans()[node].all();
  auto width = static_cast<double>(window.to - window.from)
               / static_cast<double>(columns);
  auto time_of = [&](size_t column) {
    return window.from + std::llround(width * static_cast<double>(column));
  };
  auto wait_time = [](const timeline_span& span) {
    return span.activity == node_activity::waiting ? span.end - span.begin : 0;
  };
  std::string result;
  auto explained = spans.end();
  auto cause = node_activity::waiting;
  for (size_t i = 0; i < columns; ++i) {
    auto last = std::ranges::lower_bound(spans, time_of(i + 1), {},
                                         &timeline_span::begin);
    auto first = std::min(first_after(spans, time_of(i)), last);
    auto longest = std::ranges::max_element(first, last, {}, wait_time);
    if (longest != last && wait_time(*longest) > 0
        && std::exchange(explained, longest) != longest)
      cause = timeline.main_part(node, *longest).activity;
    result += static_cast<char>('0' + static_cast<int>(cause));
  }
  return result;
}

} // namespace

run_panels::run_panels(recording_file& file)
  : file_(file), roles_(file.roles()), timeline_(file),
    curves_(file, events_, spans_), nodes_(file.nodes().size()) {}

bool run_panels::read(std::chrono::nanoseconds time) {
  auto more = timeline_.read(time);
  curves_.follow();
  return more;
}

int64_t run_panels::pace() const {
  std::vector<int64_t> lengths;
  for (const auto& node : spans_)
    for (const auto& interval : std::span{node.all()}.first(
           std::min(node.all().size(), sampled_spans_max)))
      if (interval.activity == node_activity::computing
          && interval.end > interval.begin)
        lengths.push_back(interval.end - interval.begin);
  if (lengths.empty())
    return std::max<int64_t>(1, events_.end() / 100);
  auto half = lengths.begin() + static_cast<std::ptrdiff_t>(lengths.size() / 2);
  std::ranges::nth_element(lengths, half);
  return *half;
}

int64_t run_panels::opening() const {
  if (nodes_ == 0)
    return 0;
  indexed_event reached;
  for (auto event : events_.of_node(timeline_.rounds().server().value_or(0))) {
    if (events_[event].step > reached.step)
      reached = events_[event];
    if (reached.step >= opening_steps)
      break;
  }
  return reached.time;
}

json run_panels::straggler_periods() const {
  std::vector<int64_t> starts{0};
  for (const auto& change : parse_changes(file_.meta("changes").value_or("[]")))
    starts.push_back(change.after + 1);
  auto index_of = [&](size_t period) {
    if (period == starts.size())
      return indexed_event::no_event;
    return static_cast<uint32_t>(
      std::clamp<int64_t>(starts[period] - events_.number_of(0), 0,
                          static_cast<int64_t>(events_.size())));
  };
  auto result = json::array();
  for (size_t i = 0; i < starts.size(); ++i)
    result.push_back(
      {{"first", starts[i]},
       {"stragglers", stragglers(index_of(i), index_of(i + 1))}});
  return result;
}

json run_panels::stragglers(uint32_t first, uint32_t last) const {
  std::vector<double> times;
  for (size_t i = 0; i < nodes_; ++i)
    times.push_back(mean_compute_time(timeline_, i, first, last));
  auto time_of = [&](size_t node) { return times[node]; };
  std::vector<size_t> nodes;
  for (size_t i = 0; i < nodes_; ++i)
    if (time_of(i) > 0 && file_.nodes()[i].id < roles_.training_nodes)
      nodes.push_back(i);
  std::ranges::stable_sort(nodes, std::greater{}, time_of);
  auto result = json::array();
  for (auto node : nodes)
    if (auto ratio = time_of(node) / time_of(nodes[nodes.size() / 2]);
        ratio >= straggler_ratio)
      result.push_back({node, ratio});
  return result;
}

json run_panels::lanes(time_window window, const std::vector<size_t>& nodes,
                       size_t columns) const {
  auto all = json::array();
  for (auto i : nodes) {
    if (i >= nodes_)
      continue;
    json lane{{"node", i}};
    // If the spans would be narrower than three columns on average, send one
    // summary per column instead.
    if (auto parts = parts_json(timeline_, i, window, columns / 3)) {
      lane["spans"] = *std::move(parts);
    } else {
      lane["shades"] = shades_of(timeline_, i, window, columns);
      lane["causes"] = main_causes(timeline_, i, window, columns);
    }
    all.push_back(std::move(lane));
  }
  return {{"from", window.from}, {"to", window.to}, {"lanes", std::move(all)}};
}

json run_panels::traffic(time_window window, size_t limit) const {
  // A message's event is its arrival, so messages in flight can lie beyond the
  // end of the window.
  auto begin = events_.count_until(window.from - 1);
  auto end = events_.count_until(window.to + events_.max_latency());
  auto belongs = [&](const indexed_event& event) {
    return event.travels() ? events_.begin_of(event) <= window.to
                           : event.time <= window.to;
  };
  // Count first, to choose a stride that samples the whole window evenly.
  size_t total = 0, messages = 0;
  for (auto i = begin; i < end; ++i)
    if (belongs(events_[i])) {
      ++total;
      messages += events_[i].travels() ? 1 : 0;
    }
  auto whole = total <= limit;
  auto stride = whole ? 1 : (messages + limit - 1) / std::max(limit, size_t{1});
  json result{{"from", window.from}, {"to", window.to},
              {"total", total},      {"messages", messages},
              {"whole", whole},      {"events", json::array()}};
  auto& list = result["events"];
  size_t seen = 0;
  for (auto i = begin; i < end; ++i) {
    const auto& event = events_[i];
    if (!belongs(event)
        || (!whole && (!event.travels() || seen++ % stride != 0)))
      continue;
    list.push_back({events_.number_of(i), event.kind,
                    event.travels() ? event.source : -1, event.node,
                    events_.begin_of(event), event.time,
                    event.cause == indexed_event::no_event
                      ? json(nullptr)
                      : json(events_.number_of(event.cause))});
  }
  return result;
}

json run_panels::moment(uint32_t event, const std::string& metric,
                        const std::vector<size_t>& chosen) {
  auto nodes = json::array();
  // A message is in flight if it was sent up to `event` and arrives later. No
  // message spans more than `max_event_gap` events, which bounds the search.
  std::vector<size_t> inbox(nodes_);
  auto begun = event != indexed_event::no_event;
  auto next = begun ? event + 1 : 0;
  auto sent_before = std::min(events_.size(), next + events_.max_event_gap());
  for (size_t i = next; begun && i < sent_before; ++i) {
    const auto& message = events_[i];
    if (message.travels() && message.node >= 0 && message.cause <= event)
      ++inbox[static_cast<size_t>(message.node)];
  }
  const auto& history = timeline_.as_of(event);
  for (auto i : chosen) {
    const auto& own = events_.of_node(i);
    auto later = std::ranges::lower_bound(own, next);
    auto last = later == own.begin() ? indexed_event::no_event : *(later - 1);
    auto now = history.part_after(i, event);
    nodes.push_back(
      {now.activity, now.node,
       last == indexed_event::no_event ? 0 : events_[last].step, inbox[i],
       last == indexed_event::no_event ? json(nullptr)
                                       : json(events_.number_of(last))});
  }
  json result{{"event", begun ? json(events_.number_of(event)) : nullptr},
              {"time", begun ? events_[event].time : 0},
              {"nodes", std::move(nodes)}};
  if (!metric.empty()) {
    auto values = curves_.at(metric, event);
    auto& list = result["values"] = json::array();
    for (auto i : chosen)
      list.push_back(values[i]);
  }
  return result;
}

bool run_panels::scores_joined_model(const std::string& metric) const {
  auto column = parse_metric_column(metric);
  return !roles_.owners.empty() && column
         && column->declaration->nodes == column_nodes::result;
}

json run_panels::spread(const curve_bundle& all, const std::string& metric) {
  std::vector<size_t> training, others;
  for (size_t i = 0; i < all.nodes.size(); ++i) {
    auto trains = i < nodes_ && file_.nodes()[i].id < roles_.training_nodes;
    if (!all.nodes[i].empty())
      (trains ? training : others).push_back(i);
  }
  const auto& nodes = training.empty() ? others : training;
  std::string name = training.empty() ? "servers" : roles_.training_role + "s";
  if (nodes.size() == 1)
    name = nodes[0] < nodes_ ? file_.nodes()[nodes[0]].name : "all";
  auto column = parse_metric_column(metric);
  auto is_joined = scores_joined_model(metric);
  auto [low, middle, high]
    = column ? spread_at(all.times, curves_.aggregate(*column))
             : spread_of(all, nodes, spans_, timeline_.rounds());
  auto is_maximum
    = column && column->declaration->aggregation == column_aggregation::maximum;
  return {{"of", is_joined ? "joined model" : name},
          {"aggregation", is_maximum ? "maximum" : "mean"},
          {"count", is_joined ? 1 : nodes.size()},
          {"low", low},
          {"middle", middle},
          {"high", high}};
}

json run_panels::curve(const std::string& name, time_window window,
                       size_t points, const std::vector<size_t>& nodes) {
  auto all = curves_.between(name, window.from, window.to, points);
  auto summary = spread(all, name);
  auto chosen = json::array();
  if (scores_joined_model(name)) // every node reports the same score
    chosen.push_back({{"node", nullptr}, {"values", summary["middle"]}});
  else
    for (size_t i = 0; i < all.nodes.size(); ++i)
      if (!all.nodes[i].empty()
          && (nodes.empty() || std::ranges::contains(nodes, i)))
        chosen.push_back({{"node", i < nodes_ ? json(i) : json(nullptr)},
                          {"values", all.nodes[i]}});
  auto non_finite = json::array();
  for (const auto& point : all.non_finite)
    non_finite.push_back(
      {point.time, point.node < nodes_ ? json(point.node) : json(nullptr),
       point.sequence});
  return {{"times", all.times},
          {"curves", std::move(chosen)},
          {"non_finite", std::move(non_finite)},
          {"spread", std::move(summary)}};
}

} // namespace caps
