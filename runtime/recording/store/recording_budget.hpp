#pragma once

#include "actors/observation/event_sink.hpp"
#include "runtime/recording/store/prefix_copy.hpp"

#include <cstddef>
#include <cstdint>
#include <map>

namespace caps {

/// Limits the snapshots in a recording to keep it within a size budget. Events
/// and other rows are never dropped.
///
/// Whenever a quarter of the remaining budget has been used, the number of
/// epochs between snapshots doubles, so each phase of a long run lasts longer
/// than the previous one. Decisions depend only on the sequence of calls.
class recording_budget {
public:
  /// @param bytes the budget for the entire file
  /// @param steps_between minimum number of a node's updates between stored
  ///   snapshots
  recording_budget(size_t bytes, int64_t steps_between)
    : bytes_(bytes), remaining_bytes_(bytes), steps_between_(steps_between) {}

  /// The size in bytes above which a node snapshot is not stored. A single such
  /// snapshot could use up the budget, and writing it takes twice its size in
  /// memory.
  size_t snapshot_bytes_max() const noexcept;

  /// Sets the total number of bytes used so far.
  void use(size_t bytes);

  /// Decides whether to store a node snapshot of size `bytes`, and counts it as
  /// skipped if not.
  /// @param round index among the epochs at which nodes offer snapshots
  bool admit_snapshot(node_id node, int64_t step, int64_t round,
                      snapshot_reason reason, size_t bytes);

  /// Adds `bytes` to the total size of the run snapshots. Returns whether they
  /// may still be stored in the recording: the total must fit into a quarter of
  /// the budget, and each snapshot into an SQLite row. Once false, the result
  /// stays false. Pass 0 to ask without adding. From then on, the recorder
  /// keeps only the latest run snapshot, in a file next to the recording.
  bool admit_run_snapshots(size_t bytes);

  /// Makes `admit_run_snapshots` return false from now on.
  void refuse_run_snapshots() noexcept { run_snapshots_fit_ = false; }

  /// Restores the counters from a copied recording prefix.
  void resume_from(const copied_prefix& prefix);

  /// Returns the number of node snapshots skipped.
  int64_t skipped_snapshots() const noexcept { return skipped_snapshots_; }

private:
  size_t bytes_;
  /// Bytes used, and the bytes that remained when `every_` was last doubled.
  size_t used_ = 0;
  size_t remaining_bytes_;
  /// Of the epochs at which nodes offer snapshots, every `every_`-th is stored.
  int64_t every_ = 1;
  int64_t steps_between_;
  /// Step of each node's last stored snapshot.
  std::map<node_id, int64_t> last_;
  int64_t skipped_snapshots_ = 0;
  size_t run_snapshot_bytes_ = 0;
  bool run_snapshots_fit_ = true;
};

/// Decides when the recorder takes a run snapshot: after each round of node
/// snapshots, provided the write overhead stays low. A node snapshot holds one
/// model; a run snapshot holds the state needed to resume the entire run.
///
/// A simulation must decide this without a clock, so that its recording is
/// repeatable. The real clock uses this class only for an interval that the
/// user has set, and otherwise `snapshot_timer`.
class run_snapshot_policy {
public:
  /// To bound the write time, run snapshots may total at most this many bytes
  /// plus a fraction of the message bytes so far.
  static constexpr size_t base_allowance_bytes = size_t{256} << 10;
  static constexpr size_t message_bytes_per_state_byte = 20;

  /// Assumed size of the first run snapshot, in node snapshots: parameters,
  /// gradients, optimizer and protocol state, and messages.
  static constexpr size_t assumed_vectors_per_node = 4;

  /// @param snapshot_nodes number of nodes whose parameters are snapshotted
  /// @param is_required whether the user has set the interval between
  ///   snapshots, which lifts the bound on the write time
  /// @param client_bytes what the other nodes add to the first run snapshot
  run_snapshot_policy(int64_t snapshot_nodes, bool is_required,
                      size_t client_bytes)
    : snapshot_nodes_(snapshot_nodes), is_required_(is_required),
      next_state_bytes_(client_bytes) {}

  /// Restores the counters from a copied recording prefix.
  void resume_from(const copied_prefix& prefix);

  void count_message(size_t bytes) { message_bytes_ += bytes; }

  /// Makes run snapshots rarer. A GPU needs far less time per message than a
  /// CPU, but as much per snapshot.
  void expect_device() noexcept { device_factor_ = 32; }

  void count_parameter_snapshot(snapshot_reason reason, size_t bytes);

  /// @param bytes 0 for an abandoned snapshot
  void count_run_snapshot(size_t bytes);

  /// Whether a run snapshot should be taken now.
  bool is_due() const noexcept;

private:
  int64_t snapshot_nodes_;
  bool is_required_;
  /// Number of node snapshots since the last run snapshot.
  int64_t new_node_snapshots_ = 0;
  size_t device_factor_ = 1;
  size_t message_bytes_ = 0;
  size_t state_bytes_ = 0;
  /// Estimated size of the next run snapshot: the size of the previous one or,
  /// at first, a multiple of the initial node snapshots.
  size_t next_state_bytes_;
};

} // namespace caps
