// Verifies a recording by re-executing it and comparing the events. A
// divergence here is a difference from the recording, not a loss that explodes.

#pragma once

#include "runtime/engine/execution/run.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/replay/rerun.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caps {

/// The tensor in which replayed and recorded parameters differ most.
struct tensor_difference {
  /// Event of the compared snapshot: the node's first one at or after the
  /// divergence.
  int64_t sequence = 0;
  /// Name of the parameter; empty if the vectors are equal.
  std::string tensor;
  /// Maximum absolute element-wise difference.
  double largest = 0;
};

/// The result of checking a recording by replaying it.
struct replay_report {
  /// Number of events that matched in all columns.
  int64_t events = 0;
  /// Number of events that depend on events which the recording lacks.
  int64_t skipped = 0;
  /// The first of the `skipped` events.
  std::optional<int64_t> first_skipped;
  /// Number of run snapshots from which the run continues as recorded.
  int64_t snapshots = 0;
  /// What could not be checked, and why; one line each.
  std::vector<std::string> remarks;
  /// Whether the nodes have a model, as opposed to a launched program.
  bool has_model = true;
  /// The first divergent event, if any.
  std::optional<divergence> first;
  /// If only a restored run diverges: the position of its run snapshot.
  std::optional<int64_t> faulty_snapshot;
  /// `nullopt` if the node has no snapshot at or after the divergence.
  std::optional<tensor_difference> differing_tensor;
  /// Explains a divergence if the run was computed under other rounding.
  std::optional<std::string> other_rounding;

  /// Formats a multi-line report for the user.
  std::string text() const;
};

/// Re-executes an entire recording and compares every event with the recorded
/// one.
///
/// A virtual-clock run is simulated again from its scenario, which also checks
/// event order and times. For a real-clock or interrupted run, messages are
/// delivered in the recorded order (see `rerun`).
///
/// A recording that ends early is checked up to its last event. The outcome of
/// an event in which a node failed is not compared, because the cause may lie
/// outside the run. If a recording part lacks events, a node is skipped from
/// the first message that depends on them. Checking resumes at the run snapshot
/// after the last gap.
///
/// Each run snapshot is then restored, and must reproduce the events up to the
/// next one. Snapshots that lack a node or follow a skipped event are left out.
/// @param plan the plan of the recorded run
/// @param resume_at if set, delivers the events in recorded order, snapshots
///   all nodes after this event, and continues with new nodes restored from
///   that snapshot. The recording's own run snapshots are then not checked.
/// @throws error with `exit_code::interrupted` if canceled
/// @throws error if a run snapshot cannot be restored
/// @throws input_error if the file is a part, or has no event `resume_at`, or
///   if the run has used an operator without a deterministic kernel
replay_report check_replay(recording_file& file, const run_plan& plan,
                           const run_settings& settings,
                           std::optional<int64_t> resume_at = {});

} // namespace caps
