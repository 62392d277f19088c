#pragma once

#include "runtime/cluster/control/child_process.hpp"
#include "runtime/os/scratch_directory.hpp"

#include <atomic>
#include <cstdint>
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

  /// Starts a fork: a new run that repeats a recording up to event `after` and
  /// then continues with `settings`. Returns the path of the new recording as
  /// soon as it is readable. Throws like `begin`.
  /// @param plugins the `--plugin` and `--trust` arguments to forward
  std::filesystem::path begin_fork(const std::filesystem::path& recording,
                                   int64_t after,
                                   const std::vector<std::string>& settings,
                                   const std::vector<std::string>& plugins);

  /// Records the demo run for the guided tour: four peers, one of them a
  /// straggler. Returns the path of the recording, which is temporary.
  std::filesystem::path record_tour();

  /// Cancels any wait in `begin`. Thread-safe.
  void stop() noexcept { stopped_ = true; }

private:
  /// Starts `caps_runtime` with `arguments`. Returns once `recording` is
  /// readable or, if `until_end` is set, once the run has ended. Not
  /// thread-safe.
  /// @throws input_error with the child's message if it fails before that
  /// @throws error if `stop` has been called
  void begin(std::vector<std::string> arguments,
             const std::filesystem::path& recording, bool until_end = false);

  /// A temporary directory for these runs, deleted with this object.
  scratch_directory folder_;
  std::atomic<bool> stopped_{false};
  std::deque<child_process> runs_;
};

} // namespace caps
