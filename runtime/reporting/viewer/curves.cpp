// Reads, caches and downsamples the data for the browser viewer's line charts.
// NaN means "no value", so infinity stands for every non-finite value.

#include "runtime/reporting/viewer/curves.hpp"

#include "actors/observation/start_sequence.hpp"
#include "messages/base/errors.hpp"
#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/recording/debugger/series.hpp"
#include "runtime/recording/debugger/snapshot_states.hpp"
#include "runtime/recording/format/metric_reader.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/recorded_rows.hpp"
#include "runtime/reporting/viewer/layer_statistics.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <set>
#include <unordered_map>
#include <utility>

namespace caps {

namespace {

/// Maximum number of series in the cache.
constexpr size_t cached_series_max = 8;

/// Maximum number of parameter values to read for one curve.
constexpr size_t parameters_read_max = 20'000'000;

constexpr auto digits = "0123456789";

constexpr auto non_finite = std::numeric_limits<float>::infinity();

constexpr auto waited = "waited";
constexpr auto mean_distance = "mean_distance";
constexpr std::string_view state_series_prefix = "state ";

float value_of(const indexed_event& event, const std::string& name) {
  if (name == "loss")
    return event.loss;
  if (name == "norm")
    return event.norm;
  if (name == "staleness")
    return event.staleness == indexed_event::unknown
             ? std::nanf("")
             : static_cast<float>(event.staleness);
  return event.travels() ? static_cast<float>(event.bytes) : std::nanf("");
}

/// Returns the events at which a node diverged. The event alone does not tell:
/// a diverged step and an abandoned step are both recorded without a loss.
std::set<int64_t> divergences(recording_file& file) {
  std::set<int64_t> result;
  for (query notes{file,
                   "SELECT sequence, text FROM note WHERE kind = 'failure'"};
       notes.next();)
    if (notes.text(1).contains("diverged"))
      result.insert(notes.number(0));
  return result;
}

std::vector<metric_point> read_events(recording_file& file,
                                      const event_index& events,
                                      const std::string& name) {
  auto of_gradients = name == "loss" || name == "norm";
  auto diverged = divergences(file);
  std::vector<metric_point> result;
  for (size_t i = 0; i < events.size(); ++i) {
    const auto& event = events[i];
    auto value = value_of(event, name);
    // The event index uses NaN for a missing value. The value was really
    // non-finite if the node diverged here, or if a step has a loss but no
    // norm.
    if (std::isnan(value) && of_gradients
        && (diverged.contains(events.number_of(i))
            || (!event.travels() && !std::isnan(event.loss))))
      value = non_finite;
    if (event.node >= 0 && !std::isnan(value))
      result.push_back({event.time, events.number_of(i),
                        static_cast<uint32_t>(event.node), value});
  }
  return result;
}

std::vector<metric_point> read_metric(recording_file& file,
                                      const std::string& name) {
  std::unordered_map<int64_t, uint32_t> indices;
  for (const auto& node : file.nodes())
    indices.emplace(node.id, static_cast<uint32_t>(indices.size()));
  // A metric of the whole run gets the index after the last node.
  auto all = static_cast<uint32_t>(indices.size());
  std::vector<metric_point> result;
  for (metric_reader metrics{file, name}; auto metric = metrics.next();) {
    auto node = indices.find(metric->node);
    result.push_back(
      {metric->time, metric->sequence,
       node == indices.end() ? all : node->second,
       metric->value ? static_cast<float>(*metric->value) : non_finite});
  }
  std::ranges::stable_sort(result, {}, &metric_point::time);
  // `curves::between` searches by time and `curves::at` by sequence number, so
  // both must ascend. Rows with equal times may be out of sequence.
  int64_t latest = 0;
  for (auto& point : result) {
    latest = std::max(latest, point.sequence);
    point.sequence = latest;
  }
  return result;
}

std::vector<metric_point> read_state_curve(const state_curve& curve,
                                           const event_index& events) {
  std::vector<metric_point> result;
  for (const auto& point : curve.points) {
    if (point.sequence >= events.number_of(events.size()))
      break; // not loaded yet
    auto place = events.place_of(point.sequence);
    if (place != indexed_event::no_event && events[place].node >= 0)
      result.push_back({events[place].time, point.sequence,
                        static_cast<uint32_t>(events[place].node),
                        std::isfinite(point.value)
                          ? static_cast<float>(point.value)
                          : non_finite});
  }
  return result;
}

/// Computes "waited": the duration in seconds of each wait, at the time it
/// ended.
std::vector<metric_point> waiting_times(const event_index& events,
                                        const std::vector<node_spans>& spans) {
  std::vector<metric_point> result;
  for (size_t i = 0; i < spans.size(); ++i) {
    for (const auto& wait : spans[i].all())
      if (wait.activity == node_activity::waiting)
        result.push_back(
          {wait.end, events.number_of(wait.last), static_cast<uint32_t>(i),
           static_cast<float>(1e-9
                              * static_cast<double>(wait.end - wait.begin))});
  }
  std::ranges::sort(result, {}, &metric_point::sequence);
  return result;
}

/// Returns, for each position (such as an epoch) with parameter snapshots, the
/// event of its last snapshot.
std::vector<int64_t> last_events_by_position(recording_file& file) {
  query rows{file, "SELECT max(sequence) FROM snapshot WHERE kind = "
                   "'parameters' AND epoch > 0 GROUP BY epoch ORDER BY 1"};
  return rows.numbers();
}

double distance(const node_state& state, const node_state& other) {
  double squares = 0;
  for (size_t i = 0; i < state.parts.size(); ++i)
    for (size_t k = 0; k < state.parts[i].values.size(); ++k) {
      auto apart = state.parts[i].values[k] - other.parts[i].values[k];
      squares += apart * apart;
    }
  return std::sqrt(squares);
}

size_t size_of(const node_state& state) {
  size_t result = 0;
  for (const auto& part : state.parts)
    result += part.values.size();
  return result;
}

/// Whether the run has several peers that each hold the whole model.
bool has_mean_of_peers(recording_file& file) {
  return std::ranges::count(file.nodes(), "peer", &recorded_node::role) > 1
         && file.roles().owners.empty() && file.meta("layout") != "[]";
}

/// Computes "mean_distance": the L2 distance of each peer's parameters from the
/// mean, at each epoch, step or round with snapshots. Subsamples these if there
/// is too much to read.
std::vector<metric_point> distances_to_mean(recording_file& file,
                                            const event_index& events) {
  if (!has_mean_of_peers(file))
    return {};
  std::vector<int64_t> peers;
  std::vector<uint32_t> peer_indices;
  for (size_t i = 0; i < file.nodes().size(); ++i)
    if (file.nodes()[i].role == "peer") {
      peers.push_back(file.nodes()[i].id);
      peer_indices.push_back(static_cast<uint32_t>(i));
    }
  std::vector<metric_point> result;
  auto ends = last_events_by_position(file);
  snapshot_states states{file};
  size_t stride = 1;
  for (size_t i = 0; i < ends.size(); i += stride) {
    auto place = events.place_of(ends[i]);
    if (place == indexed_event::no_event)
      break;
    try {
      auto mean = mean_of(states, peers, ends[i]);
      // The model's size is known now, so skip positions to stay within the
      // budget.
      stride = std::max(stride, ends.size() * peers.size() * size_of(mean)
                                  / parameters_read_max);
      for (size_t k = 0; k < peers.size(); ++k)
        result.push_back(
          {events[place].time, ends[i], peer_indices[k],
           static_cast<float>(distance(
             *states.find(state_kind::weights, peers[k], ends[i]), mean))});
    } catch (const input_error&) {
      // A peer has no parameters at this event.
    }
  }
  return result;
}

bool joins_late(recording_file& file, const event_index& events, size_t node) {
  const auto& own = events.of_node(node);
  if (own.empty())
    return false;
  query start{file, "SELECT message FROM event WHERE sequence = ? AND "
                    "kind = 'start'"};
  start.bind(events.number_of(own.front()));
  return start.first_integer() == static_cast<int64_t>(late_join_sequence);
}

/// Finds the nodes that join late, and the times at which nodes go down.
curve_membership membership_of(recording_file& file, const event_index& events,
                               const std::vector<node_spans>& spans) {
  curve_membership result;
  for (size_t i = 0; i < spans.size(); ++i) {
    auto node = static_cast<node_id>(file.nodes()[i].id);
    if (joins_late(file, events, i))
      result.joining->insert(node);
    for (const auto& span : spans[i].all())
      if (span.activity == node_activity::down)
        result.departures.emplace_back(static_cast<double>(span.begin) / 1e9,
                                       node);
  }
  return result;
}

} // namespace

void curves::use_history(std::shared_ptr<const state_history> history) {
  if (history != history_)
    cache_.clear();
  history_ = std::move(history);
}

void curves::follow() {
  cache_.clear();
  aggregates_.clear();
  std::erase_if(absent_fields_, [&](const std::string& name) {
    for (auto i = seen_; i < events_.size(); ++i)
      if (!std::isnan(value_of(events_[i], name)))
        return true;
    return false;
  });
  seen_ = events_.size();
}

std::vector<std::string> curves::names() const {
  auto result = series_names(file_);
  const auto& metrics = file_.metrics();
  std::erase_if(result, [&](const std::string& name) {
    if (std::ranges::contains(absent_fields_, name)
        && !std::ranges::contains(metrics, name))
      return true;
    if (parse_metric_column(name))
      return false; // a name such as "test_map@0.5" has no histogram bin
    auto last = name.rfind('.') + 1; // 0 if there is no dot
    return name.starts_with("edge.")
           || (last > 0 && name.find_first_not_of(digits, last) == name.npos);
  });
  if (events_.size() == 0)
    std::erase(result, waited);
  else if (has_mean_of_peers(file_))
    result.emplace_back(mean_distance);
  return result;
}

const std::vector<metric_point>& curves::values_of(const std::string& name) {
  auto found = cache_.find(name);
  if (found != cache_.end())
    return found->second;
  if (cache_.size() == cached_series_max)
    cache_.clear();
  if (std::ranges::contains(file_.metrics(), name))
    return cache_[name] = read_metric(file_, name);
  if (history_ && name.starts_with(state_series_prefix))
    return cache_[name] = read_state_curve(
             history_->curve(name.substr(state_series_prefix.size())), events_);
  if (name == waited)
    return cache_[name] = waiting_times(events_, spans_);
  if (name == mean_distance)
    return cache_[name] = distances_to_mean(file_, events_);
  if (!std::ranges::contains(series_names(file_), name))
    throw input_error(fmt::format("unknown metric '{}'", name));
  return cache_[name] = read_events(file_, events_, name);
}

curve_bundle curves::between(const std::string& name, int64_t from, int64_t to,
                             size_t points) {
  const auto& all = values_of(name);
  auto begin = std::ranges::lower_bound(all, from, {}, &metric_point::time);
  auto end = std::ranges::upper_bound(all, to, {}, &metric_point::time);
  auto nodes = file_.nodes().size() + 1;
  auto width = static_cast<double>(to - from) / static_cast<double>(points);
  struct sum {
    double value = 0;
    size_t count = 0;
    bool has_non_finite = false;
  };
  curve_bundle result;
  result.nodes.resize(nodes);
  std::vector<sum> sums(nodes);
  // Each iteration consumes the points of one time bin, so empty bins cost
  // nothing. Non-finite values are listed apart, as they would spoil the mean.
  while (begin < end) {
    auto part = std::floor(static_cast<double>(begin->time - from) / width);
    auto limit = static_cast<double>(from) + (part + 1) * width;
    const metric_point* latest = nullptr;
    auto first = begin;
    do {
      auto& own = sums[begin->node];
      if (std::isfinite(begin->value)) {
        latest = &*begin;
        own.value += static_cast<double>(begin->value);
        ++own.count;
      } else if (!std::exchange(own.has_non_finite, true)) {
        result.non_finite.push_back(*begin);
      }
      ++begin;
    } while (begin < end && static_cast<double>(begin->time) < limit);
    if (latest != nullptr)
      result.times.push_back(latest->time);
    for (; first < begin; ++first) {
      auto i = first->node;
      auto own = std::exchange(sums[i], {});
      if (own.count == 0)
        continue;
      result.nodes[i].resize(result.times.size(), std::nanf(""));
      result.nodes[i].back()
        = static_cast<float>(own.value / static_cast<double>(own.count));
    }
  }
  for (auto& values : result.nodes)
    if (!values.empty())
      values.resize(result.times.size(), std::nanf(""));
  return result;
}

const time_curve& curves::aggregate(const metric_column& column) {
  if (auto found = aggregates_.find(column.name()); found != aggregates_.end())
    return found->second;
  if (aggregates_.size() == cached_series_max)
    aggregates_.clear();
  return aggregates_[column.name()] = file_.roles().metrics().by_time(
           read_column(file_, column), column,
           membership_of(file_, events_, spans_));
}

std::vector<float> curves::at(const std::string& name, uint32_t event) {
  const auto& all = values_of(name);
  auto nodes = file_.nodes().size();
  std::vector<float> result(nodes, std::nanf(""));
  if (event == indexed_event::no_event)
    return result;
  auto i = std::ranges::upper_bound(all, events_.number_of(event), {},
                                    &metric_point::sequence);
  // A node without a value forces a scan back to the start. Bound the scan to
  // keep the viewer responsive.
  constexpr std::ptrdiff_t lookback_max = 2'000'000;
  auto last = i - std::min(i - all.begin(), lookback_max);
  for (size_t missing = nodes; missing > 0 && i != last;) {
    --i;
    if (i->node < nodes && std::isnan(result[i->node])) {
      result[i->node] = i->value;
      --missing;
    }
  }
  return result;
}

} // namespace caps
