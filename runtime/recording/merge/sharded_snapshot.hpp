#pragma once

#include "actors/observation/run_snapshot.hpp"
#include "runtime/recording/store/recording_shard.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace caps {

/// A run snapshot of a multi-process run, spread over the shards of its
/// recording.
struct sharded_snapshot {
  int64_t number = 0;
  /// For each shard, its last event before the snapshot.
  std::vector<int64_t> last;
  /// The position in the merged recording; 0 until known.
  int64_t position = 0;
};

/// Returns the complete run snapshots, oldest first. The result is empty if any
/// shard of the run is missing.
std::vector<sharded_snapshot>
find_sharded_snapshots(const std::vector<recording_shard*>& parts);

/// Maps the event numbers and times of a shard to those of the merged
/// recording.
struct shard_mapping {
  struct place {
    /// Sequence number and time of the event; both 0 if it is missing.
    int64_t event = 0;
    int64_t time = 0;
  };

  /// Converts a time on the shard's clock to the run's elapsed time.
  std::function<int64_t(int64_t time)> time;
  /// Looks up an event by its sequence number in the shard that holds `node`.
  std::function<place(node_id node, int64_t event)> find;
};

/// Assembles a run snapshot from its pieces in the shards.
/// @param counts one mapping per shard
/// @param now elapsed time in nanoseconds at the snapshot's position
/// @param after number of the previous run snapshot, or 0; the result includes
///   all observations since then
run_snapshot assemble_snapshot(const sharded_snapshot& x,
                               const std::vector<recording_shard*>& parts,
                               const std::vector<shard_mapping>& counts,
                               int64_t now, int64_t after);

} // namespace caps
