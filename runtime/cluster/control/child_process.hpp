#pragma once

#include "runtime/os/heartbeat.hpp"
#include "runtime/os/suspend_forwarder.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace caps {

/// A child process that runs this executable, such as a node process.
/// Heartbeats over its standard input reveal if it hangs. The destructor kills
/// the child, and so does the kernel when the parent dies.
class child_process {
public:
  /// Starts this executable with the given arguments.
  /// @param files descriptors that the child inherits under the same numbers
  /// @param detector determines the heartbeat timeout
  /// @param output descriptor for standard output and error; -1 inherits both
  /// @param errors replaces `output` for standard error, unless it is -1
  /// @throws error if the process cannot be started
  child_process(const std::vector<std::string>& arguments,
                const std::vector<int>& files, failure_detector detector,
                int output = -1, int errors = -1);

  /// Takes ownership of an existing child and this end of its heartbeat socket.
  child_process(pid_t pid, int heartbeat_fd, failure_detector detector);

  ~child_process();

  child_process(child_process&& other) noexcept;
  child_process& operator=(child_process&&) = delete;

  pid_t pid() const noexcept { return pid_; }

  /// Returns the exit reason ("exited with code 3", "was killed by signal 9"),
  /// or `nullopt` while the process runs.
  std::optional<std::string> ended();

  /// Like `ended`, but also reports a heartbeat timeout, in which case it kills
  /// the process.
  std::optional<std::string> loss();

  /// Whether the process has exited with an error other than a lost peer.
  bool failed() const noexcept { return failed_; }

  /// Time without a heartbeat, if the process timed out.
  std::chrono::nanoseconds silent_for() const {
    return heartbeat_->silent_for();
  }

  /// Requests a graceful shutdown with SIGINT.
  void interrupt();

  /// Waits up to `grace` for the process to exit, then kills it.
  void finish(std::chrono::milliseconds grace);

private:
  pid_t pid_ = -1;
  suspend_forwarder pause_;
  std::unique_ptr<heartbeat> heartbeat_;
  std::optional<std::string> ended_;
  bool failed_ = false;
};

} // namespace caps
