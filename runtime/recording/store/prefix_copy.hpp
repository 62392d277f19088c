// Copies the beginning of a recording, with which a fork or a resumed run
// starts its own recording.

#pragma once

#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/store/recording_writer.hpp"

#include <functional>
#include <map>

namespace caps {

/// Summary of the rows copied by `copy_recording_prefix`.
struct copied_prefix {
  /// The last event that was copied.
  event_row last;
  /// Size in bytes of all messages, all run snapshots, and the last run
  /// snapshot.
  size_t message_bytes = 0;
  size_t state_bytes = 0;
  size_t last_state_bytes = 0;
  /// Number of snapshots of single nodes that the original run had skipped to
  /// limit the recording's size, as of its last snapshot of the whole run.
  int64_t snapshots_left_out = 0;
  /// Step of the last snapshot of each node.
  std::map<node_id, int64_t> last_steps;
  /// Whether a run snapshot has gone to the snapshot file.
  bool has_reference = false;
};

/// Copies all rows of a recording up to event `last` into an empty recording. A
/// fork or a resumed run starts its own recording this way.
/// @param pause called periodically so that the caller can commit the rows that
///   have been written to `copy`
/// @throws data_error if `original` is corrupt
/// @throws error if writing fails
copied_prefix copy_recording_prefix(recording_file& original, int64_t last,
                                    recording_writer& copy,
                                    const std::function<void()>& pause);

} // namespace caps
