#pragma once

#include "runtime/cluster/control/child_process.hpp"
#include "runtime/cluster/control/control_messages.hpp"
#include "runtime/cluster/control/fork_server.hpp"
#include "runtime/cluster/transport/byte_stream.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <vector>

namespace caps {

/// Returns the detector for a heartbeat timeout; zero selects an adaptive one.
failure_detector make_failure_detector(caf::timespan timeout);

/// Starts the node processes of one host, for that host's agent, and kills them
/// on destruction. It reports exits, but the head decides about restarts.
///
/// If all processes of the run are on this host, it connects them in a full
/// mesh of unnamed Unix sockets, so no other process can connect or eavesdrop.
/// The kernel kills the processes when the thread that started them exits.
class process_launcher {
public:
  struct settings {
    /// For fast startup; may be null.
    std::shared_ptr<fork_server> forkserver;
    /// Set on the head's host: receives the head's end of the stream to each
    /// new process.
    std::function<void(size_t process, std::unique_ptr<byte_stream>)> attach;
  };

  explicit process_launcher(settings all = {}) : settings_(std::move(all)) {}

  /// Starts a process, replacing its earlier incarnation. The first
  /// incarnations must be launched in ascending order.
  /// @throws error if a process or socket cannot be created
  void launch(launch_request request,
              const std::filesystem::path& scenario_file);

  /// Kills a process if it is running.
  void kill(uint32_t process);

  /// Waits up to `grace` for each process to exit, then kills it.
  void kill_all(std::chrono::milliseconds grace = {});

  /// Returns each process that has exited or timed out, once.
  std::vector<process_exited> take_exited();

  bool empty() const noexcept { return launched_.empty(); }

private:
  struct launched_process {
    child_process child;
    uint32_t incarnation;
    /// The other end of `launch_spec::streams`.
    unique_fd streams;
    std::filesystem::path exit_reason;
  };

  /// Returns the socket from a new process to a local peer; empty if the peer
  /// is down, which then gets one when it is restarted.
  unique_fd connect(const launch_spec& spec, uint32_t peer);
  child_process start(const launch_request& request,
                      const std::filesystem::path& scenario_file);

  settings settings_;
  std::map<uint32_t, launched_process> launched_;
  /// Sockets for processes that are not launched yet, by process and peer.
  std::map<std::pair<uint32_t, uint32_t>, unique_fd> reserved_;
};

} // namespace caps
