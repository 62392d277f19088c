// Isolates the runs of a protocol's conformance suite in child processes.

#pragma once

#include "messages/base/errors.hpp"

#include <chrono>
#include <filesystem>
#include <functional>
#include <string>

namespace caps {

/// The exit status of a function run by `run_isolated`.
struct isolated_exit_status {
  /// `failure` if the process was killed by a signal or timed out.
  exit_code code = exit_code::failure;
  /// The last error on standard error, or the reason for termination.
  std::string text;
};

/// Runs `f` in a forked process, to contain crashes, hangs and changes to
/// globals. Standard output is discarded.
/// @param messages the file that receives standard error
/// @param limit the process is killed if its nodes count no step for this
///   wall-clock time, so a run may be slow or long as long as it advances
/// @param setup is added to `limit`, for loading the run's code and data
/// @pre the calling process is single-threaded
/// @throws error if `fork` fails
isolated_exit_status run_isolated(const std::function<exit_code()>& f,
                                  const std::filesystem::path& messages,
                                  std::chrono::milliseconds limit,
                                  std::chrono::milliseconds setup);

} // namespace caps
