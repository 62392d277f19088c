#pragma once

#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/cluster/transport/data_plane.hpp"
#include "runtime/cluster/transport/listener.hpp"

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <set>

namespace caps {

/// Connects a node process to the processes on other hosts. Each pair of
/// processes has one session, and a restarted process gets new ones. The head
/// (the process that coordinates the run) relays a session whenever that has no
/// working direct connection (see `session_stream`).
///
/// A session with a neighbor begins when the head announces that process. Any
/// other begins with the first message in either direction.
class peer_connections {
public:
  /// Starts listening.
  /// @param neighbors the processes that share an edge with this one
  /// @param failure_timeout the time within which a cut must be repaired
  /// @pre `spec.network` is set
  peer_connections(const launch_spec& spec, std::set<size_t> neighbors,
                   std::chrono::nanoseconds failure_timeout);

  /// Call before `start`, unless the head is on this host.
  /// @throws error if the head cannot be reached
  std::unique_ptr<byte_stream> dial_head();

  /// Announces this process. Call once, after `plane` has started. The plane
  /// must own this object and pass its route messages to `handle`.
  void start(data_plane& plane);

  /// Handles a route message from the head, on the plane's I/O thread.
  void handle(const caf::message& content);

  /// Whether the head has announced this process to the other node processes,
  /// and those to this one. Thread-safe.
  bool is_ready() const noexcept { return announced_; }

  /// Whether all sessions have a direct connection. Thread-safe.
  bool is_connected() const;

private:
  /// A peer whose session has begun.
  struct peer_session {
    peer_started peer{};
    session_handle session{};
  };

  void add(peer_started peer);
  void forget(uint32_t process);
  void receive(const relayed_bytes& message);

  // Other threads call these three.
  std::unique_ptr<byte_stream> begin_session(const peer_started& peer);
  peer_session session_with(uint32_t process) const;
  connection_decision admit(const connection_request& client) const;

  launch_spec spec_;
  std::set<size_t> neighbors_;
  std::chrono::nanoseconds stall_timeout_;
  std::shared_ptr<const tls_context> tls_;
  /// The IP address of the head's host; empty on that host.
  std::string head_address_;
  data_plane* plane_ = nullptr;
  std::atomic<bool> announced_{false};
  mutable std::mutex mutex_;
  /// Guarded by `mutex_`.
  std::map<uint32_t, peer_session> sessions_;
  /// Destroyed first, because its thread uses the other members.
  tls_listener listener_;
};

} // namespace caps
