#pragma once

#include <chrono>
#include <cstdint>

namespace caps {

/// The state of a TCP connection, as the kernel reports it (TCP_INFO). A
/// `session` between two hosts uses it to detect a broken connection, and to
/// report retransmissions.
struct tcp_status {
  /// Time since data last arrived.
  std::chrono::milliseconds silent_for{0};
  /// Number of retransmitted segments.
  uint64_t retransmissions = 0;
  /// Number of consecutive retransmission timeouts; each doubles the next.
  int backoff = 0;
  /// Whether the peer has closed its end in an orderly way (FIN).
  bool peer_closed = false;
  /// The smoothed round-trip time, which includes the queues of a full link.
  std::chrono::microseconds round_trip{0};
};

tcp_status tcp_status_of(int socket);

} // namespace caps
