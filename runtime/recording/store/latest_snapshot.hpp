#pragma once

#include "actors/observation/run_snapshot.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/store/recording_writer.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

// Keeps a run resumable after its run snapshots have outgrown the recording's
// budget. A recording is append-only, so further run snapshots go to a
// safetensors file next to it (see `to_tensor_file`), where each replaces the
// previous one.
//
// The recording still stores each snapshot's observations (the metrics
// history), and a reference row with the size and digest of its states. The
// file's metadata repeats the digest, which links the file to that row.

namespace caps {

/// Appended to the name of a recording: "run.caps-snapshot".
inline constexpr auto latest_snapshot_suffix = "-snapshot";

/// Adds the observations of `snapshot` and its reference row to a recording.
/// Commit them before `save_latest_snapshot`: after a crash, a snapshot file
/// without its reference row would be unusable.
/// @param left_out how many snapshots of single nodes were skipped so far, to
///   limit the file's size
void add_snapshot_reference(recording_writer& to, const run_snapshot& snapshot,
                            int64_t left_out);

/// Atomically replaces the snapshot file of `recording`.
/// @throws error if writing fails; the previous file remains
void save_latest_snapshot(const std::filesystem::path& recording,
                          const run_snapshot& snapshot);

/// Gives `recording`, which continues `original` from `snapshot`, its own copy
/// of the snapshot file. Does nothing if `snapshot` is stored in `original`
/// itself.
/// @throws error if writing fails
void carry_over_latest_snapshot(recording_file& original,
                                const run_snapshot& snapshot,
                                const std::filesystem::path& recording);

/// Reads the snapshot file of a recording, without `run_snapshot::observed`.
/// Returns `nullopt` unless the recording refers to it strictly between events
/// `after` and `event`. Ignores a corrupt file with a warning.
std::optional<run_snapshot> read_latest_snapshot(recording_file& file,
                                                 int64_t event = INT64_MAX,
                                                 int64_t after = -1);

/// Returns the size in bytes of the states that a reference row describes.
/// @throws data_error if the row is malformed
size_t referenced_bytes(const std::string& row);

} // namespace caps
