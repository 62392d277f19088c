#pragma once

#include "messages/node_id.hpp"

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace caps {

class recording_file;

/// Throughput, idle time and staleness of a run, which a calibrated simulation
/// should reproduce.
struct run_throughput {
  /// Total over all nodes.
  int64_t gradients = 0;
  /// Simulated or elapsed time from the first event to the last gradient.
  double seconds = 0;
  /// Fraction of that time spent not computing gradients, averaged over the
  /// nodes that compute any.
  double waiting = 0;
  /// Histogram of `event.staleness`: message count by staleness.
  std::map<int64_t, int64_t> staleness;

  double gradients_per_second() const {
    return seconds > 0 ? static_cast<double>(gradients) / seconds : 0;
  }

  /// Returns 0 if no message carries a version.
  double mean_staleness() const;
};

/// Step times and message latencies measured from a recording. Each is in
/// nanoseconds from the causing event to the resulting event, so a step time
/// includes the node's update and a latency includes queueing at the receiver.
struct run_timings {
  /// Duration of each gradient computation, by node, in order.
  std::map<node_id, std::vector<int64_t>> step_times;
  /// Latency of each message, by (source, destination), in arrival order.
  std::map<std::pair<node_id, node_id>, std::vector<int64_t>> latencies;
  run_throughput throughput;
};

/// Extracts the timings from a recording with events, made on either clock.
/// Propagates read errors.
run_timings measure_run(recording_file& file);

/// Checks that there are step times to calibrate a simulation with.
///
/// @throws input_error if the run computed no gradient
void require_gradients(const run_timings& measured);

} // namespace caps
