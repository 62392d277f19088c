#pragma once

#include "actors/observation/event_sink.hpp"

#include <cstddef>
#include <cstdint>
#include <map>

namespace caps {

/// Thins out node snapshots to keep a recording within a size budget. Events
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

  /// Sets the total number of bytes used so far.
  void use(size_t bytes);

  /// Decides whether to store a node snapshot of size `bytes`, and counts it as
  /// skipped if not.
  /// @param round index among the epochs at which nodes offer snapshots
  bool admit_snapshot(node_id node, int64_t step, int64_t round,
                      snapshot_reason reason, size_t bytes);

  /// Registers that a snapshot of `node` was stored at `step`.
  void mark_snapshot_stored(node_id node, int64_t step) { last_[node] = step; }

  /// Restores the number of skipped snapshots when resuming.
  void set_skipped_snapshots(int64_t n) { skipped_snapshots_ = n; }

  /// Returns the number of node snapshots skipped.
  int64_t skipped_snapshots() const noexcept { return skipped_snapshots_; }

private:
  size_t bytes_;
  /// Bytes used, and the bytes that remained when `every_` was last doubled.
  size_t used_ = 0;
  size_t remaining_bytes_;
  int64_t every_ = 1;
  int64_t steps_between_;
  /// Step of each node's last stored snapshot.
  std::map<node_id, int64_t> last_;
  int64_t skipped_snapshots_ = 0;
};

} // namespace caps
