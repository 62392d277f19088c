// Writes and reads the run snapshots of a recording, from which a run can
// resume. A run snapshot holds the state of the whole run after one event.

#pragma once

#include "actors/observation/run_snapshot.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/store/recording_writer.hpp"

#include <optional>
#include <string_view>

namespace caps {

/// The kinds and the encoding of the `snapshot` rows that make up a
/// `run_snapshot`.
namespace run_state_kind {

inline constexpr const char* run = "run";
inline constexpr const char* observed = "observed";
inline constexpr const char* node = "node";
/// A `run_snapshot::process_state`, in the head's recording part only. The
/// columns `node`, `sequence` and `step` hold its process, position and time.
inline constexpr const char* process = "process";
/// Replaces all rows but `observed` if the snapshot exceeded the budget; see
/// latest_snapshot.hpp.
inline constexpr const char* reference = "reference";

} // namespace run_state_kind

inline constexpr std::string_view run_state_encoding = "safetensors";

/// Writes a run snapshot to a recording.
/// @param left_out how many snapshots of single nodes were skipped so far, to
///   limit the file's size
void write_run_snapshot(recording_writer& to, const run_snapshot& snapshot,
                        int64_t left_out);

/// Reads rows that `write_run_snapshot` has written, and adds their contents to
/// the snapshot `to`.
/// @param ids yields the row ids in ascending order
/// @throws data_error if a row is corrupt
void read_snapshot_rows(recording_file& file, query& ids, run_snapshot& to);

/// Reads the last run snapshot strictly between events `after` and `event`,
/// from the recording or its snapshot file. Returns `nullopt` if there is none.
std::optional<run_snapshot>
run_snapshot_before(recording_file& file, int64_t event, int64_t after = 0);

/// Like `run_snapshot_before`, but leaves out the metrics history
/// (`run_snapshot::observed`), which grows with the run.
std::optional<run_snapshot> run_states_before(recording_file& file,
                                              int64_t event, int64_t after = 0);

/// Returns the position of the last run snapshot before `event`, without
/// reading it.
std::optional<int64_t> last_run_snapshot_position(recording_file& file,
                                                  int64_t event);

} // namespace caps
