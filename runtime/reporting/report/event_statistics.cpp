// Computes staleness, idle time and per-step losses from the events of a
// recording, for a run's report. Staleness counts the receiver's updates since
// the parameters on which a message is based. A position numbers an evaluation,
// and `run.numbers` holds the protocol's own metrics.

#include "runtime/reporting/report/event_statistics.hpp"

#include "runtime/recording/format/query.hpp"
#include "runtime/reporting/report/metrics_json.hpp"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>
#include <vector>

namespace caps {

namespace {

constexpr int64_t staleness_time_bins = 80;

/// Larger values can come only from a corrupt file.
constexpr int64_t staleness_max = int64_t{1} << 48;

/// Bounds the size of a report's data.
constexpr int64_t step_losses_max = 100'000;

double in_seconds(int64_t nanoseconds) {
  return static_cast<double>(nanoseconds) / 1e9;
}

std::map<int64_t, int64_t> staleness_of_events(recording_file& file) {
  std::map<int64_t, int64_t> result;
  query counts{file, "SELECT staleness, count(*) FROM event WHERE staleness IS "
                     "NOT NULL AND source >= 0 GROUP BY staleness"};
  while (counts.next())
    result[counts.number(0)] = counts.number(1);
  return result;
}

std::map<int64_t, int64_t> staleness_of_metrics(const finished_run& run) {
  // The counts are cumulative, so use only the last position.
  std::map<std::pair<node_id, std::string>, int64_t> last;
  for (const auto& metric : run.numbers)
    if (metric.name == "staleness")
      last[{metric.node, metric.subject}]
        = std::max(last[{metric.node, metric.subject}], metric.position);
  std::map<int64_t, int64_t> result;
  for (const auto& metric : run.numbers)
    if (metric.name == "staleness"
        && metric.position == last[{metric.node, metric.subject}])
      result[metric.bin] += static_cast<int64_t>(metric.value);
  return result;
}

/// The end time and compute time of an evaluation interval. Integer nanoseconds
/// sum exactly, so a node that never waits has zero idle time.
struct interval_end {
  int64_t position = 0;
  int64_t time = 0;
  int64_t computed = 0;
};

} // namespace

std::map<int64_t, int64_t> staleness_counts(const finished_run& run,
                                            recording_file* file) {
  std::map<int64_t, int64_t> result;
  if (file != nullptr)
    result = staleness_of_events(*file);
  if (result.empty())
    result = staleness_of_metrics(run);
  std::erase_if(result, [](const auto& entry) {
    return entry.first < 0 || entry.first > staleness_max;
  });
  return result;
}

json_object staleness_by_time(recording_file& file) {
  query last{file, "SELECT max(time) FROM event"};
  auto end = last.first_integer().value_or(0);
  auto width = std::max<int64_t>(1, end / staleness_time_bins + 1);
  query bins{file, "SELECT max(time), avg(staleness), min(staleness), "
                   "max(staleness) FROM event WHERE staleness IS NOT NULL AND "
                   "source >= 0 GROUP BY time / ? ORDER BY 1"};
  bins.bind(width);
  auto result = json_object::array();
  auto is_any_stale = false;
  while (bins.next()) {
    auto max = bins.real(3).value_or(0);
    is_any_stale = is_any_stale || max != 0;
    result.push_back({{"time", in_seconds(bins.number(0))},
                      {"mean", bins.real(1).value_or(0)},
                      {"min", bins.real(2).value_or(0)},
                      {"max", max}});
  }
  return is_any_stale ? result : json_object::array();
}

json_object step_losses(recording_file& file) {
  // Skip non-finite losses. Also skip a loss of 0 with a nonzero gradient,
  // which is what a node records if it does not report its loss.
  constexpr auto rows = " FROM event WHERE kind = 'gradient_ready' AND "
                        "abs(loss) < 1e300 AND NOT (loss = 0 AND norm > 0)";
  query count{file, std::string{"SELECT count(*)"} + rows};
  query losses{file,
               std::string{"SELECT destination, min(step) + 1, max(time), "
                           "avg(loss)"}
                 + rows + " GROUP BY destination, step / ? ORDER BY 1, 2"};
  losses.bind(count.first_integer().value_or(0) / step_losses_max + 1);
  auto result = json_object::array();
  while (losses.next())
    result.push_back(json_object::array(
      {losses.number(0), losses.number(1), in_seconds(losses.number(2)),
       json_real(losses.real(3).value_or(0))}));
  return result;
}

/// The column `sent` of a `gradient_ready` event is the start of the
/// computation.
json_object idle_times(recording_file& file, const finished_run& run) {
  // Assign each computation to the evaluation interval in which it ended.
  std::map<node_id, std::vector<interval_end>> ends;
  for (const auto& row : run.rows)
    if (!run.is_server(row.node))
      ends[row.node].push_back({row.position, std::llround(row.time * 1e9), 0});
  query computed{
    file,
    "SELECT destination, time, sent FROM event WHERE (kind = 'gradient_ready' "
    "AND sent IS NOT NULL) OR kind = 'edge_full' ORDER BY sequence"};
  // When each node began to wait for a full edge, which ends its computation.
  std::map<node_id, int64_t> waits_since;
  auto any = false;
  while (computed.next()) {
    auto i = ends.find(computed.node(0));
    if (i == ends.end())
      continue;
    auto time = computed.number(1);
    auto start = computed.integer(2);
    if (!start) {
      waits_since.try_emplace(i->first, time);
      continue;
    }
    if (auto wait = waits_since.extract(i->first);
        wait && wait.mapped() >= *start)
      time = wait.mapped();
    any = true;
    auto first
      = std::ranges::lower_bound(i->second, time, {}, &interval_end::time);
    if (first == i->second.end())
      continue;
    auto length = time - *start;
    first->computed += length;
    // An evaluation at a fixed time may fall within the computation. Move the
    // part before that evaluation to the earlier intervals.
    for (; run.unit == progress_unit::interval && first != i->second.begin()
           && first[-1].time > time - length;
         --first) {
      auto earlier = first[-1].time - (time - length);
      first->computed -= earlier;
      first[-1].computed += earlier;
    }
  }
  // A node was idle for all the time in which it did not compute.
  auto result = json_object::array();
  if (!any)
    return result;
  for (const auto& [node, intervals] : ends) {
    int64_t sum = 0;
    for (const auto& interval : intervals) {
      sum += interval.computed;
      result.push_back(
        {{"node", node},
         {"position", interval.position},
         {"value", in_seconds(std::max<int64_t>(0, interval.time - sum))}});
    }
  }
  return result;
}

} // namespace caps
