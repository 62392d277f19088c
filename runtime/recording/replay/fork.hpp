// Prepares a fork: a run that shares a recording's events up to some point, and
// then continues on its own.

#pragma once

#include "runtime/engine/planning/scenario_change.hpp"
#include "runtime/recording/replay/resimulation.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Returns how a fork follows its recording. The fork shares the events up to
/// `after`, and then continues on its own. If the virtual clock cannot
/// reproduce the shared events, they are delivered in the recorded order.
/// Under other rounding, they are not compared with the recording.
/// @param from the run snapshot to resume from; null for the start
replay_spec fork_spec(recording_file& file, const run_plan& plan, int64_t after,
                      const run_snapshot* from);

/// Returns the last event before the first stop request, i.e. the end of the
/// prefix that the request did not affect.
int64_t last_before_stop(recording_file& file);

/// Like `last_before_stop`, but also excludes the event at which a node failed.
/// @param error_text the error with which the run ended
int64_t last_before_failure(recording_file& file,
                            const std::string& error_text);

/// Returns the last "gap" event, if any. A merge inserts such an event where
/// the events of a recording part are missing.
std::optional<int64_t> last_gap(recording_file& file);

/// Checks that a recording can be forked after event `after`.
/// @throws input_error if the event does not exist or is not a valid fork point
void check_fork(recording_file& file, int64_t after);

/// Where a fork leaves its recording.
struct fork_point {
  /// The last shared event.
  int64_t after = 0;
  /// The run snapshot to re-execute from; `nullopt` for the start.
  std::optional<run_snapshot> from;
};

/// Returns the last fork point up to event `at`. It is earlier than `at` only
/// if the membership of a real-clock run changed since the last run snapshot.
/// @param from_start whether to ignore run snapshots
/// @throws input_error as `check_fork`, or if events before `at` are missing
fork_point find_fork_point(recording_file& file, const run_plan& plan,
                           int64_t at, bool from_start);

/// Moves a fork point so that the replicas of a ring all-reduce stay equal. If
/// `settings` changed the update rule when only some nodes have applied an
/// all-reduce, the others would apply it differently. Returns the last event
/// before that situation, or `at` if it does not arise.
int64_t last_with_equal_replicas(recording_file& file, const run_plan& plan,
                                 int64_t at,
                                 const std::vector<std::string>& settings);

/// Returns all scenario changes of a fork after event `after`: those inherited
/// from the recording, then `settings`.
std::vector<scenario_change>
fork_changes(recording_file& file, int64_t after,
             const std::vector<std::string>& settings);

/// Returns `plan` with `changes` in place of its own.
/// @param plan the plan of the recorded run, or of its calibrated simulation
/// @throws input_error if a setting cannot change during a run
[[nodiscard]] run_plan with_changes(run_plan plan,
                                    const std::vector<scenario_change>& changes,
                                    const components& registry);

} // namespace caps
