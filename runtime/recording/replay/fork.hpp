#pragma once

#include "runtime/engine/scenario_change.hpp"
#include "runtime/recording/replay/resimulation.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Describes a run that shares the events up to `after` with a recording and
/// then continues on its own. The recording orders the shared events if the
/// virtual clock cannot reproduce them.
/// @param from the run snapshot to resume from; null for the start
replay_spec fork_spec(recording_file& file, int64_t after,
                      const run_snapshot* from);

/// Returns the last event before the first stop request, i.e. the end of the
/// prefix that the request did not affect.
int64_t last_before_stop(recording_file& file);

/// Like `last_before_stop`, but also excludes the event at which a node failed.
/// @param error_text the error with which the run ended
int64_t last_before_failure(recording_file& file,
                            const std::string& error_text);

/// Returns the last event that stands for the events of a missing shard.
std::optional<int64_t> last_gap(recording_file& file);

/// Checks that a recording of `plan` can be forked after event `after`.
/// @throws input_error if the event does not exist or is not a valid fork point
void check_fork(recording_file& file, const run_plan& plan, int64_t after);

/// Schedules `settings` to take effect after event `after`. Returns all changes
/// of the new run, including those inherited from the recording.
/// @param plan the plan of the recorded run, or of its calibrated simulation
/// @throws input_error if a setting cannot change during a run
std::vector<scenario_change>
prepare_fork(recording_file& file, run_plan& plan, int64_t after,
             const std::vector<std::string>& settings, const components& known);

} // namespace caps
