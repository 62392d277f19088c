#pragma once

#include "runtime/cluster/control/control_messages.hpp"
#include "runtime/cluster/transport/byte_stream.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/node_id.hpp>

#include <functional>
#include <map>
#include <string>

namespace caps {

/// The actor system through which the head starts, watches and stops processes
/// on its hosts. Training messages use the `data_plane` instead. It is separate
/// from the run's actor system, so that computation never delays a heartbeat.
///
/// CAF's middleman connects it to other hosts. Its protocol, BASP, has neither
/// authentication nor a frame limit, so it opens no port: it is given sessions
/// after the TLS handshake, and each incoming frame is checked first. A peer
/// can send only the control messages of its role, only to one actor, and not
/// under the CAF node ID of another host.
class control_plane {
public:
  /// One end of a BASP connection.
  struct connection {
    /// Its socket must carry the plaintext. Destroying a `session_stream`
    /// closes the connection.
    const byte_stream& stream;
    /// The host name in the peer's certificate.
    std::string peer;
    /// The only local actor that the peer may address.
    caf::strong_actor_ptr receiver;
    /// Called if the peer sends a message that fails the checks of the control
    /// plane, with the reason. It runs once, on the thread of CAF's middleman,
    /// which then closes the connection.
    std::function<void(const std::string& text)> on_violation;
  };

  /// @param spans_hosts whether to load the middleman
  explicit control_plane(bool spans_hosts);

  caf::actor_system& system() noexcept { return system_; }

  /// On a host: publishes `link.receiver`, an `agent_actor`, to the head.
  /// @throws error if file descriptors are exhausted
  void publish_agent(connection link);

  /// At the head: returns the agent that the peer has published. Blocks for up
  /// to ten seconds. Thread-safe.
  /// @throws error if the handshake fails
  agent_actor connect_to_agent(connection link);

private:
  caf::actor_system_config config_;
  caf::actor_system system_;
  /// The host that first used each node ID; only for the middleman's thread.
  std::shared_ptr<std::map<caf::node_id, std::string>> node_owners_;
};

} // namespace caps
