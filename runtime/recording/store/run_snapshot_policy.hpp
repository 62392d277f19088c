#pragma once

#include "actors/observation/event_sink.hpp"
#include "runtime/recording/store/prefix_copy.hpp"

#include <cstddef>
#include <cstdint>

namespace caps {

/// Decides when the recorder takes a run snapshot: after each round of node
/// snapshots, provided the write overhead stays low.
class run_snapshot_policy {
public:
  /// To bound the write time, run snapshots may total at most this many bytes
  /// plus a fraction of the message bytes so far.
  static constexpr size_t base_allowance_bytes = size_t{256} << 10;
  static constexpr size_t message_bytes_per_state_byte = 20;

  /// @param snapshot_nodes number of nodes whose parameters are snapshotted
  /// @param budget the file size budget in bytes; run snapshots use at most a
  ///   quarter
  run_snapshot_policy(int64_t snapshot_nodes, size_t budget)
    : snapshot_nodes_(snapshot_nodes), bytes_max_(budget / 4) {}

  /// Restores the counters from a copied recording prefix.
  void resume_from(const copied_prefix& x);

  void count_message(size_t bytes) { message_bytes_ += bytes; }

  void count_node_snapshot(snapshot_reason reason, size_t bytes);

  void count_run_snapshot(size_t bytes);

  /// Whether a run snapshot should be taken now.
  bool is_due() const noexcept;

private:
  int64_t snapshot_nodes_;
  size_t bytes_max_;
  /// Number of node snapshots since the last run snapshot.
  int64_t new_node_snapshots_ = 0;
  size_t message_bytes_ = 0;
  size_t state_bytes_ = 0;
  /// Estimated size of the next run snapshot: the size of the previous one or,
  /// at first, a multiple of the initial node snapshots.
  size_t next_state_bytes_ = 0;
};

} // namespace caps
