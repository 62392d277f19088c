#pragma once

#include "runtime/os/json_output.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/reporting/report/finished_run.hpp"

#include <cstdint>
#include <map>

// Staleness, idle time and per-step losses for a run's report, computed from
// the events of a recording. Staleness is counted in updates, and time in
// seconds.

namespace caps {

/// Returns the message count by staleness, from the recorded events if there
/// are any and otherwise from the protocol's metrics.
/// @param file the run's recording; may be null
std::map<int64_t, int64_t> staleness_counts(const finished_run& run,
                                            recording_file* file);

/// Returns the mean, minimum and maximum staleness of the messages received in
/// each of up to 80 intervals, which end at "time"; none if no message was
/// stale.
json_object staleness_by_time(recording_file& file);

/// Returns the time that each training node spent not computing gradients, up
/// to each evaluation; nothing if the recording has no events.
json_object idle_times(recording_file& file, const finished_run& run);

/// Returns the finite losses of all steps as [node, step, time, loss], by node
/// and step, which counts from 1. A large run has one entry for several steps:
/// their mean, which keeps a spike visible.
json_object step_losses(recording_file& file);

} // namespace caps
