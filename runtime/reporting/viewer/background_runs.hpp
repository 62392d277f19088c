#pragma once

#include "runtime/cluster/control/child_process.hpp"
#include "runtime/os/scratch_directory.hpp"

#include <atomic>
#include <deque>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// Manages the runs started from the viewer (forks and the demo run of the
/// tour), each in a child process.
class background_runs {
public:
  /// Shuts down unfinished runs gracefully.
  ~background_runs();

  /// Starts `caps_runtime` with `arguments`. Returns once `recording` is
  /// readable or, if `until_end` is set, once the run has ended. Not
  /// thread-safe.
  /// @throws input_error with the child's message if it fails before that
  /// @throws error if `stop` has been called
  void begin(std::vector<std::string> arguments,
             const std::filesystem::path& recording, bool until_end = false);

  /// Cancels any wait in `begin`. Thread-safe.
  void stop() noexcept { stopped_ = true; }

  /// A temporary directory for these runs, deleted with this object.
  const std::filesystem::path& folder() const noexcept {
    return folder_.path();
  }

private:
  scratch_directory folder_;
  std::atomic<bool> stopped_{false};
  std::deque<child_process> runs_;
};

} // namespace caps
