// The actor with which the head controls and watches one host.

#pragma once

#include "runtime/cluster/control/control_plane.hpp"
#include "runtime/cluster/pki/revocation_list.hpp"

#include <atomic>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>

namespace caps {

/// The authenticated session with the agent of another host.
struct agent_session {
  /// The host name in `certificate`.
  std::string host;
  std::shared_ptr<byte_stream> stream;
  std::shared_ptr<X509> certificate;
  /// Sent to the host whenever it changes. The session is closed once the list
  /// revokes the host's own certificate.
  revocation_list revocations;
  /// The heartbeat timeout, or zero for an adaptive one. See
  /// `launch_request::failure_timeout`.
  caf::timespan failure_timeout{0};
};

/// A host monitor is the head's actor for one host. It passes requests to the
/// host's agent, detects the loss of the host by heartbeats, and downloads the
/// host's own recording file, its part. `process_group` spawns the monitors.
struct host_monitor_config {
  /// The agent on the head's own host, which needs no heartbeats; null to
  /// connect to the one at the other end of `session`.
  agent_actor agent;
  agent_session session{};
  /// Destination of the host's recording part; empty to collect none.
  std::filesystem::path part_file{};

  /// Set when the head is interrupted; may be null.
  const std::atomic<bool>* interrupted = nullptr;

  // The callbacks run on the monitor's thread.

  /// Called once the agent is reachable. `process_group` keeps `self`, to send
  /// its requests for this host there.
  std::function<void(host_monitor_actor self)> on_connected{};
  /// Called with `agent_reply::peak_memory_bytes` of each heartbeat, for the
  /// run's `memory_meter`.
  std::function<void(uint64_t bytes)> on_peak_memory{};
  /// Tells `process_group` that a launched process has exited, at most once for
  /// each.
  std::function<void(const process_exited&)> on_process_exited{};
  /// Called last, with the time since the last heartbeat. The reason is empty
  /// if the agent was released.
  std::function<void(const std::string& reason, caf::timespan silent)>
    on_closed{};
};

/// Spawns a host monitor in a thread of its own. It closes its session when it
/// exits.
host_monitor_actor spawn_host_monitor(control_plane& plane,
                                      host_monitor_config config);

} // namespace caps
