#pragma once

#include "runtime/os/failure_detector.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <atomic>
#include <chrono>
#include <functional>
#include <sys/types.h>
#include <thread>

namespace caps {

/// Exchanges heartbeats between a child process and its parent over a socket,
/// and detects the other's failure. Hosts watch each other with actor messages
/// instead. Uses a dedicated thread, so that long computations and slow disks
/// do not cause false positives.
class heartbeat {
public:
  using duration = std::chrono::steady_clock::duration;

  /// Default heartbeat timeout.
  static constexpr auto limit = std::chrono::seconds{10};

  /// Takes ownership of `socket`, a stream socket.
  /// @param on_lost called once, on the heartbeat thread, when the peer times
  ///   out
  /// @param detector determines the timeout; time during which this process is
  ///   suspended does not count
  /// @param peer the other process, or 0 if unknown. Its silence does not count
  ///   while it is busy, as when it loads its libraries from a slow disk.
  explicit heartbeat(int socket, std::function<void()> on_lost = {},
                     failure_detector detector = failure_detector{limit},
                     pid_t peer = 0);

  /// Whether the peer has timed out.
  bool lost() const noexcept { return lost_; }

  /// Time without a heartbeat when the peer timed out.
  duration silent_for() const noexcept { return silent_for_; }

private:
  void work(const std::stop_token& stop);
  /// Sends a heartbeat and returns whether one has been received.
  bool beat() const;

  unique_fd socket_;
  std::function<void()> on_lost_;
  failure_detector detector_;
  pid_t peer_;
  std::atomic<duration> silent_for_{};
  std::atomic<bool> lost_{false};
  /// Last, so that it stops before the socket is closed.
  std::jthread thread_;
};

} // namespace caps
