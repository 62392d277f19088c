#pragma once

#include "messages/node_id.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace caps {

// In a multi-process run, each process records its own nodes into a part. A
// part numbers its events independently and timestamps them on the host's
// clock. The cause of a message is a sequence number in the sender's part.
//
// If the run resumed from a snapshot, the head's part starts with a copy of
// the earlier recording, a negated cause refers to an event of that copy, and
// all timestamps are elapsed time.

/// Returns the JSON text that identifies a part (`recorder_options::part`).
/// @param run a unique id shared by all parts of the run
/// @param process the process index; equal to `processes` for the head
/// @param nodes the nodes hosted by the process
std::string part_descriptor(const std::string& run, size_t process,
                            size_t processes,
                            const std::vector<node_id>& nodes);

/// Keys of `meta` that occur only in parts.
inline constexpr auto part_meta_keys
  = {"part", "created", "resumed", "late", "snapshots_left_out"};

/// One process's part of a recording, verified and open for reading.
struct recording_part {
  /// @throws input_error if the recording is not a part
  /// @throws data_error if it is corrupt
  explicit recording_part(const std::filesystem::path& path);

  bool is_head() const noexcept { return process == processes; }

  /// Returns a display name, e.g. "process 1 of 3".
  std::string name() const;

  recording_file file;
  /// Whether the process reached the end of the run.
  bool ended = false;
  std::string run;
  size_t process = 0;
  /// Number of processes, excluding the head.
  size_t processes = 0;
  /// Identifies the clock of the event times (`monotonic_clock_id`).
  std::string clock;
  std::vector<node_id> nodes;
  /// Origin of the events' `wall` times, in nanoseconds on the host's clock.
  int64_t created = 0;
};

/// Whether a process has created its part. It may never have started, or been
/// killed before it committed the tables.
bool part_exists(const std::filesystem::path& file);

/// Recovers and opens the parts of one run, and returns them in process order.
/// Skips a file that is cut off, and adds a line to `remarks` for it.
/// @throws input_error if `files` is empty, a file is not a part, or parts
///   belong to different runs or to the same process
/// @throws data_error if a part is corrupt, or all are cut off
std::vector<std::unique_ptr<recording_part>>
open_parts(const std::vector<std::filesystem::path>& files,
           std::vector<std::string>& remarks);

/// Whether a plugin crashed the process that wrote this part or recording. The
/// file then ends before the event that crashed.
bool ends_in_crash(recording_file& file);

} // namespace caps
