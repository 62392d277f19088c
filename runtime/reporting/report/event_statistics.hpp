#pragma once

#include "runtime/recording/format/recording_file.hpp"
#include "runtime/reporting/report/chart.hpp"
#include "runtime/reporting/report/finished_run.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace caps {

/// Staleness and idle time, computed from the events of a recording.
struct event_statistics {
  /// Message count by staleness (in updates).
  std::map<int64_t, int64_t> staleness;
  /// Mean staleness over time (in seconds), and its minimum and maximum.
  std::vector<chart_point> mean_staleness;
  std::vector<chart_range> staleness_range;
  /// Cumulative seconds spent not computing gradients, by node and evaluation.
  std::map<node_id, std::vector<chart_point>> idle;
};

/// Returns the message count by staleness (in updates).
std::map<int64_t, int64_t> read_staleness_counts(recording_file& file);

/// Computes the statistics; empty if the recording has no events.
event_statistics read_event_statistics(recording_file& file,
                                       const finished_run& run);

} // namespace caps
