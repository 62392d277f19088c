// Merges the recording parts that a run's processes wrote into one recording.
// A multi-process run does this when it ends; so do `resume` and `merge`.

#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// The result of `merge_recordings`.
struct merge_report {
  int64_t events = 0;
  /// Number of parts merged, excluding the head's.
  size_t parts = 0;
  /// Size of the merged recording.
  uint64_t bytes = 0;
  /// Number of node snapshots skipped to limit the size of the parts.
  int64_t snapshots_left_out = 0;
  /// One line for each piece of missing data.
  std::vector<std::string> remarks;
  /// One line per remote host, describing its clock offset.
  std::vector<std::string> clocks;
};

/// Merges the per-process parts of a run into one recording, ordered by time
/// and with every cause before its effects.
///
/// All parts are verified before anything is written. Parts may be missing,
/// cut off, or truncated because their process died; the report lists the
/// resulting gaps.
///
/// Host clocks are aligned using message timestamps (`clock_alignment`). If a
/// host lacks traffic in both directions, its first event is aligned with that
/// of the first host.
/// @param parts part files in any order; the head's part, which holds the
///   metrics, may be missing like any other
/// @param to the output file, replaced if it exists
/// @throws input_error if a file is not a part, or if parts belong to
///   different runs or to the same process
/// @throws data_error if a part is corrupt
merge_report merge_recordings(const std::vector<std::filesystem::path>& parts,
                              const std::filesystem::path& to);

} // namespace caps
