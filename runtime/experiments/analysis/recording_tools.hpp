#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>
#include <string>
#include <vector>

// Implements the commands `check-recording`, `merge`, `diff` and `replay`.

namespace caps {

struct check_recording_options : common_options {
  std::filesystem::path recording;
};

/// Checks the integrity of a recording and prints its record counts.
/// @throws data_error naming the first corrupt record
exit_code check_recording_file(const check_recording_options& options);

struct merge_options : common_options {
  /// The recordings of the processes of one run, such as part-0.caps.
  std::vector<std::filesystem::path> parts;
  /// Output file; empty for run.caps.
  std::filesystem::path out;
  /// Overwrite earlier results.
  bool force = false;
};

/// Merges per-process parts into one recording and reports missing data.
exit_code merge_recording_parts(const merge_options& options);

struct diff_options : common_options {
  std::filesystem::path recording;
  std::filesystem::path other_recording;
};

/// Prints the first event at which two recordings diverge, and their learning
/// curves.
exit_code diff_recordings(const diff_options& options);

struct replay_options : common_options {
  std::filesystem::path recording;
  /// The position at which the debugger starts: "start", "end", an event
  /// number, a time such as "1.5s", "step N", "round N" or "epoch N".
  std::string at = "start";
  /// Debugger commands; empty to read them from standard input.
  std::vector<std::string> commands;
  /// The socket on which Python's `run.replay()` sends its commands; -1 for
  /// none.
  int channel_fd = -1;
  /// Time limit per command, such as "30s"; empty for the default.
  std::string time_limit;
  /// Instead of debugging, re-execute the run and compare every event.
  bool verify = false;
  /// With `verify`: the position at which to snapshot and restore all nodes;
  /// empty for none.
  std::string resume_at;
};

/// Opens a recording in the replay debugger, or re-executes it.
/// @returns `exit_code::failure` if the re-execution differs from the recording
exit_code replay_recording(const replay_options& options,
                           const components& registry);

} // namespace caps
