#include "runtime/reporting/viewer/run_views.hpp"

#include <algorithm>
#include <cmath>
#include <span>

namespace caps {

namespace {

using json = nlohmann::ordered_json;

/// Number of spans per node used to estimate the step time.
constexpr size_t sampled_spans_max = 100;

json json_number(float x) {
  return std::isfinite(x) ? json(x) : json(nullptr);
}

json list_of(const std::vector<float>& all) {
  auto result = json::array();
  for (auto x : all)
    result.push_back(json_number(x));
  return result;
}

/// Returns the minimum, median and maximum over nodes at each time.
json spread_of(const curve_bundle& all) {
  auto low = json::array(), middle = json::array(), high = json::array();
  std::vector<float> values;
  for (size_t i = 0; i < all.times.size(); ++i) {
    values.clear();
    for (const auto& node : all.nodes)
      if (!node.empty() && std::isfinite(node[i]))
        values.push_back(node[i]);
    auto half = values.begin() + static_cast<std::ptrdiff_t>(values.size() / 2);
    std::ranges::nth_element(values, half);
    auto [least, most] = std::ranges::minmax(values);
    low.push_back(least);
    middle.push_back(*half);
    high.push_back(most);
  }
  return {{"low", low}, {"middle", middle}, {"high", high}};
}

} // namespace

run_views::run_views(recording_file& file)
  : file_(file), events_(file), curves_(file, events_),
    nodes_(file.nodes().size()) {
  for (size_t i = 0; i < nodes_; ++i)
    spans_.emplace_back(i);
}

bool run_views::read(std::chrono::nanoseconds time) {
  auto more = events_.read(file_, time);
  for (auto& own : spans_)
    own.follow(events_);
  curves_.forget();
  return more;
}

int64_t run_views::pace() const {
  std::vector<int64_t> lengths;
  for (const auto& node : spans_)
    for (const auto& x : std::span{node.all()}.first(
           std::min(node.all().size(), sampled_spans_max)))
      if (x.activity == node_activity::computing && x.end > x.begin)
        lengths.push_back(x.end - x.begin);
  if (lengths.empty())
    return std::max<int64_t>(1, events_.end() / 100);
  auto half = lengths.begin() + static_cast<std::ptrdiff_t>(lengths.size() / 2);
  std::ranges::nth_element(lengths, half);
  return *half;
}

json run_views::lanes(time_window window, size_t first, size_t count,
                      size_t columns) const {
  auto all = json::array();
  for (auto i = first; i < std::min(nodes_, first + count); ++i) {
    const auto& own = spans_[i].all();
    auto begin = first_after(own, window.from);
    auto end
      = std::partition_point(begin, own.end(), [&](const timeline_span& x) {
          return x.begin <= window.to;
        });
    json lane{{"node", i}};
    if (end - begin > static_cast<std::ptrdiff_t>(columns / 3)) {
      lane["shades"] = summarize_spans(own, window.from, window.to, columns);
    } else {
      auto list = json::array();
      for (; begin != end; ++begin)
        if (begin->end > begin->begin)
          list.push_back(
            {begin->begin, begin->end, begin->activity, begin->waited_for});
      lane["spans"] = std::move(list);
    }
    all.push_back(std::move(lane));
  }
  return {{"from", window.from}, {"to", window.to}, {"lanes", std::move(all)}};
}

json run_views::traffic(time_window window, size_t limit) const {
  auto begin = events_.count_until(window.from - 1);
  auto end = events_.count_until(window.to + events_.max_latency());
  auto belongs = [&](const indexed_event& x) {
    return x.travels() ? events_.begin_of(x) <= window.to : x.time <= window.to;
  };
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
    const auto& x = events_[i];
    if (!belongs(x) || (!whole && (!x.travels() || seen++ % stride != 0)))
      continue;
    list.push_back({events_.number_of(i), x.kind, x.travels() ? x.source : -1,
                    x.node, events_.begin_of(x), x.time,
                    x.cause == indexed_event::no_event
                      ? json(nullptr)
                      : json(events_.number_of(x.cause))});
  }
  return result;
}

json run_views::moment(uint32_t event, const std::string& metric) {
  auto nodes = json::array();
  std::vector<size_t> inbox(nodes_);
  auto begun = event != indexed_event::no_event;
  auto next = begun ? event + 1 : 0;
  auto sent_before = std::min(events_.size(), next + events_.max_event_gap());
  for (size_t i = next; begun && i < sent_before; ++i) {
    const auto& x = events_[i];
    if (x.travels() && x.node >= 0 && x.cause <= event)
      ++inbox[static_cast<size_t>(x.node)];
  }
  for (size_t i = 0; i < nodes_; ++i) {
    const auto& own = events_.of_node(i);
    auto later = std::ranges::lower_bound(own, next);
    auto last = later == own.begin() ? indexed_event::no_event : *(later - 1);
    const auto& all = spans_[i].all();
    auto now = std::ranges::partition_point(
      all, [&](const timeline_span& x) { return x.last < next; });
    auto is_known = last != indexed_event::no_event && now != all.end();
    nodes.push_back(
      {is_known ? now->activity : node_activity::idle,
       is_known ? now->waited_for : -1,
       last == indexed_event::no_event ? 0 : events_[last].step, inbox[i],
       last == indexed_event::no_event ? json(nullptr)
                                       : json(events_.number_of(last))});
  }
  json result{{"event", begun ? json(events_.number_of(event)) : nullptr},
              {"time", begun ? events_[event].time : 0},
              {"nodes", std::move(nodes)}};
  if (!metric.empty())
    result["values"] = list_of(curves_.at(metric, event));
  return result;
}

json run_views::curve(const std::string& name, time_window window,
                      size_t points, const std::vector<size_t>& nodes) {
  auto all = curves_.between(name, window.from, window.to, points);
  auto chosen = json::array();
  for (size_t i = 0; i < all.nodes.size(); ++i)
    if (!all.nodes[i].empty()
        && (nodes.empty() || std::ranges::find(nodes, i) != nodes.end()))
      chosen.push_back({{"node", i < nodes_ ? json(i) : json(nullptr)},
                        {"values", list_of(all.nodes[i])}});
  auto non_finite = json::array();
  for (const auto& x : all.non_finite)
    non_finite.push_back(
      {x.time, x.node < nodes_ ? json(x.node) : json(nullptr), x.sequence});
  return {{"times", all.times},
          {"curves", std::move(chosen)},
          {"non_finite", std::move(non_finite)},
          {"spread", spread_of(all)}};
}

} // namespace caps
