#pragma once

#include "runtime/recording/format/recording_file.hpp"
#include "runtime/reporting/report/finished_run.hpp"

#include <cstdint>
#include <map>
#include <vector>

// Staleness, idle time and per-step losses for a run's report, computed from
// the events of a recording. Staleness is counted in updates, and time in
// seconds.

namespace caps {

/// The staleness of the messages received in an interval up to `time`.
struct staleness_interval {
  double time = 0;
  double mean = 0;
  double min = 0;
  double max = 0;
};

/// The time that a node spent not computing gradients, up to an evaluation.
struct idle_time {
  node_id node = no_node;
  /// The evaluation's epoch, step, round or interval.
  int64_t position = 0;
  double seconds = 0;
};

/// Returns the message count by staleness, from the recorded events if there
/// are any and otherwise from the protocol's metrics.
/// @param file the run's recording; may be null
std::map<int64_t, int64_t> staleness_counts(const finished_run& run,
                                            recording_file* file);

/// Returns up to 80 intervals; none if no message was stale.
std::vector<staleness_interval> staleness_by_time(recording_file& file);

/// Returns one entry per training node and evaluation; none if the recording
/// has no events.
std::vector<idle_time> idle_times(recording_file& file,
                                  const finished_run& run);

/// The recorded training loss of a node at a step.
struct step_loss {
  int64_t node = 0;
  /// Counted from 1.
  int64_t step = 0;
  /// In seconds.
  double time = 0;
  double loss = 0;
};

/// Returns the finite losses of all steps, by node and step. A large run has
/// one entry for several steps: their mean, which keeps a spike visible.
std::vector<step_loss> step_losses(recording_file& file);

} // namespace caps
