#pragma once

#include <cstdint>

namespace caps {

/// One data point of a chart in the viewer. The viewer derives these points
/// from a recording and keeps them in memory; a run never writes them.
struct metric_point {
  /// Simulated or elapsed time in nanoseconds.
  int64_t time = 0;
  /// Sequence number of the last event that started before the measurement.
  int64_t sequence = 0;
  /// Node index; equal to the node count for a run-level metric.
  uint32_t node = 0;
  /// Infinity stands for any non-finite value, as after a divergence. NaN
  /// cannot, because it means "no value" in the viewer's data.
  float value = 0;
};

} // namespace caps
