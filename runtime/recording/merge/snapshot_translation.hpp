// Carries the run snapshots of a run with several processes over into its
// merged recording. A run snapshot holds all state needed to resume, and its
// `position` is the last event that it includes. A part is the recording of one
// process.

#pragma once

#include "actors/observation/run_snapshot.hpp"
#include "runtime/recording/store/recording_part.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace caps {

/// Returns the complete run snapshots that the head has taken, oldest first.
/// Snapshots that are stored as rows are returned without their states, which
/// `translate_snapshot` reads later. Each `position` is 0, for the caller to
/// set.
/// @param latest the content of the part's snapshot file, if it is among them
std::vector<run_snapshot>
find_head_snapshots(recording_file& head, std::optional<run_snapshot> latest);

/// Maps the event numbers and times of a part to those of the merged
/// recording.
struct part_mapping {
  struct place {
    /// Sequence number and time of the event; both 0 if it is missing.
    int64_t event = 0;
    int64_t time = 0;
  };

  /// Converts a time on the part's clock to the run's elapsed time.
  std::function<int64_t(int64_t time)> time;
  /// Looks up an event by its sequence number in the part that holds `node`.
  std::function<place(node_id node, int64_t event)> find;
};

/// Reads a run snapshot and translates it to the merged recording. The result
/// has the form of a single-process snapshot, with the merged event numbers and
/// times.
/// @param mappings one mapping for each process in `snapshot.processes`
/// @param now elapsed time in nanoseconds at the snapshot's position
/// @param after number of the previous run snapshot, or 0; the result includes
///   the metrics history since then
run_snapshot translate_snapshot(const run_snapshot& snapshot,
                                recording_file& head,
                                const std::map<size_t, part_mapping>& mappings,
                                int64_t now, int64_t after);

} // namespace caps
