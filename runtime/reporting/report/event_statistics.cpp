#include "runtime/reporting/report/event_statistics.hpp"

#include "runtime/recording/format/query.hpp"

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// Number of points in the staleness curve.
constexpr int64_t staleness_time_bins = 80;

double in_seconds(int64_t nanoseconds) {
  return static_cast<double>(nanoseconds) / 1e9;
}

void read_staleness(recording_file& file, event_statistics& to) {
  to.staleness = read_staleness_counts(file);
  query last{file, "SELECT max(time) FROM event"};
  auto end = last.next() ? last.integer(0).value_or(0) : 0;
  if (to.staleness.empty() || to.staleness.rbegin()->first == 0)
    return;
  auto width = std::max<int64_t>(1, end / staleness_time_bins + 1);
  query means{file, "SELECT time / ?, avg(staleness), min(staleness), "
                    "max(staleness) FROM event WHERE staleness IS NOT NULL AND "
                    "source >= 0 GROUP BY 1 ORDER BY 1"};
  means.bind(width);
  while (means.next()) {
    auto middle = in_seconds(means.integer(0).value_or(0) * width + width / 2);
    to.mean_staleness.push_back({middle, means.real(1).value_or(0)});
    to.staleness_range.push_back(
      {middle, means.real(2).value_or(0), means.real(3).value_or(0)});
  }
}

/// The end time and compute time of an evaluation interval. Integer nanoseconds
/// sum exactly, so a node that never waits has zero idle time.
struct interval_end {
  double position = 0;
  int64_t time = 0;
  int64_t computed = 0;
};

void read_idle(recording_file& file, const finished_run& run,
               event_statistics& to) {
  std::map<node_id, std::vector<interval_end>> ends;
  for (const auto& x : run.rows)
    if (!run.is_server(x.node))
      ends[x.node].push_back(
        {static_cast<double>(x.position), std::llround(x.time * 1e9), 0});
  query computed{file, "SELECT destination, time, time - sent FROM event WHERE "
                       "kind = 'gradient_ready' AND sent IS NOT NULL"};
  auto any = false;
  while (computed.next()) {
    auto i = ends.find(static_cast<node_id>(computed.integer(0).value_or(-1)));
    if (i == ends.end())
      continue;
    any = true;
    auto time = computed.integer(1).value_or(0);
    auto first
      = std::ranges::lower_bound(i->second, time, {}, &interval_end::time);
    if (first != i->second.end())
      first->computed += computed.integer(2).value_or(0);
  }
  if (!any)
    return;
  for (auto& [node, positions] : ends) {
    int64_t sum = 0;
    for (const auto& x : positions) {
      sum += x.computed;
      to.idle[node].push_back(
        {x.position, in_seconds(std::max<int64_t>(0, x.time - sum))});
    }
  }
}

} // namespace

std::map<int64_t, int64_t> read_staleness_counts(recording_file& file) {
  std::map<int64_t, int64_t> result;
  query counts{file, "SELECT staleness, count(*) FROM event WHERE staleness IS "
                     "NOT NULL AND source >= 0 GROUP BY staleness"};
  while (counts.next())
    result[counts.integer(0).value_or(0)] = counts.integer(1).value_or(0);
  return result;
}

event_statistics read_event_statistics(recording_file& file,
                                       const finished_run& run) {
  event_statistics result;
  if (file.events() == 0)
    return result;
  read_staleness(file, result);
  read_idle(file, run, result);
  return result;
}

} // namespace caps
