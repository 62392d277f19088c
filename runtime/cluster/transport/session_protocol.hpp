#pragma once

#include "runtime/cluster/transport/byte_stream.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

namespace caps {

/// Precedes each segment of a session, in host byte order. A segment without
/// data is not numbered and serves as acknowledgment and keepalive.
struct segment_header {
  /// Number of this data segment, counted from 0 over all connections.
  uint64_t sequence = 0;
  /// Number of data segments that the sender has delivered to its application.
  uint64_t acknowledged = 0;
  uint32_t data_bytes = 0;
  /// Nonzero if the sender ends the session.
  uint32_t closes = 0;
};

/// The two connections that a session can have at a time.
enum class session_route : uint8_t {
  direct,
  /// Through the head, for hosts that cannot connect directly.
  relay,
};

/// One end of a sliding-window protocol that carries an application's bytes
/// over successive connections, in order and exactly once.
///
///     application --collect--> resend queue  --transmit--> connection
///     application <--deliver-- receive queue <--receive--- connection
///
/// A segment is acknowledged only after delivery, so the window bounds both
/// queues, and the connection stays readable while an application is stalled.
/// Each of the four steps handles at most one segment without blocking, and
/// returns whether it made progress. Not thread-safe.
///
/// Data is sent on the selected route, and received on both. Each route carries
/// the unacknowledged segments without a gap, and the receiver drops
/// duplicates, so an end can change its route at any time.
class session_protocol {
public:
  /// Longer data is split into several segments. Receiving a larger segment is
  /// an error.
  static constexpr size_t segment_bytes_max = size_t{120} << 10;

  /// Capacity of each queue: 1 Gbit/s for a round trip of 130 ms.
  static constexpr size_t window_bytes = size_t{16} << 20;

  bool collect(byte_stream& application);
  bool transmit(byte_stream& connection,
                session_route route = session_route::direct);
  /// @throws error if the peer violates the protocol
  bool receive(byte_stream& connection,
               session_route route = session_route::direct);
  bool deliver(byte_stream& application);

  /// Prepares for a new direct connection, on which all unacknowledged segments
  /// are sent again.
  void rewind();

  /// Sends all further data, and the unacknowledged segments, on `route`.
  void select(session_route route) noexcept { selected_ = route; }

  /// Makes `transmit` send a segment even if there is no data.
  void keep_alive(session_route route) noexcept {
    state_of(route).acknowledgment_due = true;
  }

  /// Whether `collect` would accept data. It does so only once all earlier data
  /// is transmitted. A backlog thus stays in the application's queue, where the
  /// acknowledgments of flow control can still overtake it.
  bool can_collect() const noexcept;

  /// Whether the direct connection has accepted only a part of a segment.
  bool has_partial_output() const noexcept {
    return state_of(session_route::direct).output.has_value();
  }
  bool has_undelivered() const noexcept { return !receive_queue_.empty(); }

  /// The received part of the incomplete segments.
  size_t partial_input_bytes() const noexcept {
    return state_of(session_route::direct).input.bytes_received
           + state_of(session_route::relay).input.bytes_received;
  }

  /// Whether `receive` has reached the end of the direct connection.
  bool connection_lost() const noexcept {
    return state_of(session_route::direct).lost;
  }

  /// Whether the peer has ended the session; all its data has been received.
  bool peer_closed() const noexcept { return peer_closed_; }

private:
  struct outgoing_segment {
    segment_header header{};
    /// Shared, because a segment can be acknowledged while it is being resent.
    std::shared_ptr<std::string> data{};
    size_t bytes_sent = 0;
  };

  struct incoming_segment {
    segment_header header{};
    std::string data{};
    size_t bytes_received = 0;
  };

  /// The state that is discarded with a connection.
  struct connection_state {
    std::optional<outgoing_segment> output{};
    incoming_segment input{};
    uint64_t next_to_transmit = 0;
    bool acknowledgment_due = true;
    bool close_sent = false;
    bool lost = false;
  };

  connection_state& state_of(session_route route) noexcept {
    return connections_[static_cast<size_t>(route)];
  }
  const connection_state& state_of(session_route route) const noexcept {
    return connections_[static_cast<size_t>(route)];
  }

  /// Refers to the selected route.
  bool all_transmitted() const noexcept;
  std::optional<outgoing_segment> next_segment(session_route route);
  void accept_header(const segment_header& header);
  void accept_segment(incoming_segment segment);

  std::array<connection_state, 2> connections_{};
  session_route selected_ = session_route::direct;
  bool application_closed_ = false;
  bool peer_closed_ = false;

  std::string collect_buffer_ = std::string(segment_bytes_max, '\0');
  /// The segments from number `acknowledged_` on.
  std::deque<std::shared_ptr<std::string>> resend_queue_;
  size_t resend_bytes_ = 0;
  uint64_t acknowledged_ = 0;

  /// The segments from number `delivered_` on.
  std::deque<std::string> receive_queue_;
  size_t receive_bytes_ = 0;
  uint64_t delivered_ = 0;
  /// The delivered part of the first segment in `receive_queue_`.
  size_t delivery_offset_ = 0;
  size_t bytes_to_acknowledge_ = 0;
};

} // namespace caps
