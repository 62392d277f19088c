// Models how TCP limits the rate of a connection on the simulated network.

#pragma once

#include "actors/network/network_topology.hpp"
#include "messages/base/random_stream.hpp"

#include <cstdint>
#include <span>

namespace caps {

/// Payload of a full TCP segment on Ethernet with an MTU of 1,500 bytes.
inline constexpr double segment_payload_bytes = 1448;

/// Ethernet, IPv4 and TCP headers with timestamps; also the size of an
/// acknowledgment.
inline constexpr double packet_header_bytes = 66;

inline constexpr double packet_bytes
  = segment_payload_bytes + packet_header_bytes;

/// Bytes of acknowledgments per byte on the wire: one for every second segment.
inline constexpr double acknowledgment_ratio
  = packet_header_bytes / (2 * packet_bytes);

/// The size of a message with the framing of the transport, TLS and TCP/IP.
struct packetized_size {
  int64_t segments = 0;
  double wire_bytes = 0;
};

packetized_size packetize(uint64_t message_bytes);

/// A connection's path. Times are in seconds.
struct tcp_path {
  double round_trip = 0;
  double packet_loss = 0;
  /// Transmission time of one packet on the slowest link.
  double packet_time = 0;
};

/// The path and settings that apply to the streams of one connection.
struct tcp_conditions {
  tcp_path path;
  transport_settings settings;
  /// The limit that a measured rate sets, in bytes per second on the wire.
  double max_rate = unlimited;
};

/// Derives a connection's conditions from its routes.
/// @param forward, reverse the totals of the two routes
tcp_conditions conditions_of(const link_properties& forward,
                             const link_properties& reverse,
                             const transport_settings& settings);

/// The result of sending one message on an otherwise idle path. Times are in
/// seconds.
struct tcp_transmission {
  int64_t retransmissions = 0;
  /// Number of segments at the end that are sent back to back.
  int64_t burst_segments = 0;
  /// Time until that burst; 0 if the sender never has to wait for its window.
  double window_limited_time = 0;
  /// Weight with which the message competes for a saturated link.
  double share = 1;
  /// Time from a loss in the last window until its retransmission; 0 for none.
  double recovery_time = 0;
  /// Number of segments that follow this lost one. Without any, recovery takes
  /// a timeout, unless the next message reveals the loss earlier.
  int64_t segments_after_loss = 0;
};

/// Models the congestion window of one TCP connection, one round trip at a
/// time: slow start, its restart after an idle period (RFC 5681), CUBIC (RFC
/// 9438) and random packet loss. With BBR, neither loss nor idling shrinks the
/// window. Congestion is not modeled here, but by `flow_model`.
///
/// Trivially copyable and without padding, so snapshots store its bytes.
class tcp_window {
public:
  explicit tcp_window(random_stream stream = random_stream{0})
    : stream_(stream) {}

  /// Sends a message. The cost is bounded: the middle of a very long one is
  /// sent at the path's long-run rate.
  /// @param now seconds; not before the last call of `finish`
  /// @pre `segments` > 0 and `path.packet_loss` < 1
  tcp_transmission send(double now, int64_t segments, const tcp_path& path,
                        const transport_settings& settings);

  /// Records when the message's last segment was actually sent.
  void finish(double now) noexcept { last_sent_ = now; }

  /// Whether the state is one that `send` can produce.
  bool is_valid() const noexcept;

private:
  static constexpr double initial_window = 10;

  struct losses {
    int64_t count = 0;
    /// Number of segments after the last lost one.
    int64_t trailing = 0;
  };

  /// Means per delivered segment of an endless transfer.
  struct long_run {
    double seconds = 0;
    double retransmissions = 0;
    bool waits = false;
  };

  /// Whether a round trip is beginning with the largest window on a lossless
  /// path, so that all further round trips will be the same.
  bool is_steady(const tcp_path& path,
                 const transport_settings& settings) const;
  /// Returns the result of `sample_long_run`, cached per thread.
  static long_run long_run_of(const tcp_path& path,
                              const transport_settings& settings);
  /// Simulates a long transfer with a fixed seed, and returns its means.
  static long_run sample_long_run(const tcp_path& path,
                                  const transport_settings& settings);
  /// Sends segments of the current round back to back.
  losses send_burst(int64_t segments, const tcp_path& path);
  /// Returns when the next round may start, if the window is full at `now`.
  double window_opens(double now, const tcp_path& path) const;
  losses draw_losses(int64_t segments, double probability);
  double draw_recovery_time(const losses& lost, const tcp_path& path);
  /// Adapts the window to the round that has ended, and starts the next one.
  void next_round(double now, const tcp_path& path,
                  const transport_settings& settings);
  void avoid_congestion(double round_trip);
  void restart_after_idle(double idle, const tcp_path& path);

  random_stream stream_;
  /// Windows are in segments.
  double window_ = initial_window;
  double slow_start_threshold_ = unlimited;
  /// The window before the last loss, and the time that it has grown since.
  double window_before_loss_ = 0;
  double growth_time_ = 0;
  double round_end_ = 0;
  int64_t sent_in_round_ = 0;
  int64_t lost_in_round_ = 0;
  double last_sent_ = 0;
};

/// Sends a message in equal parts over parallel streams, each with its own
/// window and an equal share of the path. It is complete with its slowest part.
/// @pre there are from 1 to `segments` streams; see also `tcp_window::send`
tcp_transmission send_striped(std::span<tcp_window> streams, double now,
                              int64_t segments, tcp_path path,
                              const transport_settings& settings);

} // namespace caps
