#pragma once

#include "messages/tensor_payload.hpp"

#include <caf/meta/type_name.hpp>

#include <cstdint>
#include <string>

// The messages with which node processes on different hosts find and reach each
// other (see `peer_connections`). They all pass through the head.

namespace caps {

/// A node process listens for its peers. It sends this to the head, which
/// replies with the entries of all running node processes, the sender's last,
/// and passes the new entry to the others.
struct peer_started {
  uint32_t process = 0;
  uint32_t incarnation = 0;
  /// The head sets these two from the node process's certificate and
  /// connection. An empty address means the head's host.
  std::string host;
  std::string address;
  uint16_t port = 0;
};

/// Tells a node process that the head has declared a process lost. Sessions
/// between node processes do not expire, so that the head's failure detector
/// alone decides.
struct peer_evicted {
  uint32_t process = 0;
  /// The head accepts only later incarnations from now on.
  uint32_t incarnation = 0;
};

/// The next bytes of a session between two node processes, on their way through
/// the head.
struct relayed_bytes {
  /// The receiving process. The head replaces it with the sending process.
  uint32_t peer = 0;
  /// The receiver's incarnation; any other ignores the message.
  uint32_t incarnation = 0;
  tensor_payload bytes{};
};

/// Tells the head whether the sender's direct route to a peer is cut. The head
/// only informs the user; the node processes choose the route themselves.
struct route_report {
  uint32_t peer = 0;
  bool is_cut = false;
};

auto inspect(auto& f, peer_started& x) {
  return f(caf::meta::type_name("peer_started"), x.process, x.incarnation,
           x.host, x.address, x.port);
}

auto inspect(auto& f, peer_evicted& x) {
  return f(caf::meta::type_name("peer_evicted"), x.process, x.incarnation);
}

auto inspect(auto& f, relayed_bytes& x) {
  return f(caf::meta::type_name("relayed_bytes"), x.peer, x.incarnation,
           x.bytes);
}

auto inspect(auto& f, route_report& x) {
  return f(caf::meta::type_name("route_report"), x.peer, x.is_cut);
}

} // namespace caps
