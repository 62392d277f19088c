// Computes the JSON data for the viewer's timeline, graph and charts,
// downsampled to screen resolution. Times are in nanoseconds. A lane is one
// node's row in the timeline, and a span a period with one activity. An event
// `travels` if it is a message between two nodes. ui/src/api.ts documents the
// fields. NaN and infinity are sent as null.

#include "runtime/reporting/viewer/run_panels.hpp"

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

/// Lists the parts of a node's `spans`; `nullopt` if there are more than
/// `limit` spans, or three times as many parts.
std::optional<json> parts_json(const run_timeline& timeline, size_t node,
                               std::span<const timeline_span> spans,
                               size_t limit) {
  if (spans.size() > limit)
    return std::nullopt;
  auto result = json::array();
  for (const auto& span : spans)
    for (const auto& part : timeline.parts_of(node, span)) {
      if (part.end > part.begin)
        result.push_back({part.begin, part.end, part.activity, part.node});
      if (result.size() > 3 * limit)
        return std::nullopt;
    }
  return result;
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

json run_panels::stragglers() const {
  auto time_of = [&](size_t node) {
    return static_cast<double>(spans_[node].mean_compute_time());
  };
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
    const auto& own = spans_[i].all();
    auto begin = first_after(own, window.from);
    auto end = std::partition_point(begin, own.end(),
                                    [&](const timeline_span& interval) {
                                      return interval.begin <= window.to;
                                    });
    json lane{{"node", i}};
    // If the spans would be narrower than three columns on average, send one
    // summary per column instead.
    if (auto parts = parts_json(timeline_, i, {begin, end}, columns / 3)) {
      lane["spans"] = *std::move(parts);
    } else {
      lane["shades"] = summarize_spans(own, window.from, window.to, columns);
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

json run_panels::moment(uint32_t event, const std::string& metric) {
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
  for (size_t i = 0; i < nodes_; ++i) {
    const auto& own = events_.of_node(i);
    auto later = std::ranges::lower_bound(own, next);
    auto last = later == own.begin() ? indexed_event::no_event : *(later - 1);
    auto now = timeline_.part_after(i, event);
    nodes.push_back(
      {now.activity, now.node,
       last == indexed_event::no_event ? 0 : events_[last].step, inbox[i],
       last == indexed_event::no_event ? json(nullptr)
                                       : json(events_.number_of(last))});
  }
  json result{{"event", begun ? json(events_.number_of(event)) : nullptr},
              {"time", begun ? events_[event].time : 0},
              {"nodes", std::move(nodes)}};
  if (!metric.empty())
    result["values"] = curves_.at(metric, event);
  return result;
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
  auto [low, middle, high]
    = column ? spread_at(all.times, curves_.aggregate(*column))
             : spread_of(all, nodes, spans_, timeline_.rounds());
  auto is_maximum
    = column && column->declaration->aggregation == column_aggregation::maximum;
  return {{"of", name},
          {"aggregation", is_maximum ? "maximum" : "mean"},
          {"count", nodes.size()},
          {"low", low},
          {"middle", middle},
          {"high", high}};
}

json run_panels::curve(const std::string& name, time_window window,
                       size_t points, const std::vector<size_t>& nodes) {
  auto all = curves_.between(name, window.from, window.to, points);
  auto chosen = json::array();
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
          {"spread", spread(all, name)}};
}

} // namespace caps
