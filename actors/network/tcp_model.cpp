// Models how TCP limits the rate of a connection on the simulated network. It
// simulates the congestion window one round trip at a time, with slow start,
// CUBIC and random packet loss. Competition for links is left to `flow_model`.
// Times are in seconds, and windows in segments.

#include "actors/network/tcp_model.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

namespace caps {

namespace {

/// Frame and session headers and type names of the tensor transport.
constexpr double message_header_bytes = 130;

constexpr double tls_record_bytes = 16384;
constexpr double tls_header_bytes = 22;

/// The constants that RFC 9438 calls beta, C and alpha, in this order.
constexpr double cubic_decrease = 0.7;
constexpr double cubic_scale = 0.4;
constexpr double reno_increase
  = 3 * (1 - cubic_decrease) / (1 + cubic_decrease);

constexpr double window_min = 2;

/// TCP is fair only in the long run. Returns the standard deviation of the
/// logarithm of a message's share. It is fitted to measurements, and constant
/// beyond their sizes.
double share_deviation(int64_t segments) {
  auto bytes = static_cast<double>(segments) * segment_payload_bytes;
  return 0.2 * std::cbrt(2e6 / std::clamp(bytes, 2e6, 32e6));
}

/// Simulating a round and drawing a loss each count as one unit of work. After
/// this much, `send` skips to the last window if enough segments are left.
constexpr int64_t work_per_message = 1 << 10;
constexpr int64_t skipped_segments_min = 1 << 15;
/// The sample for a long-run rate, which is then accurate to about 1 %.
constexpr int64_t work_per_path = 1 << 17;

/// Linux waits at least 200 ms longer than a round trip.
double retransmission_timeout(const tcp_path& path) {
  return path.round_trip + 0.2;
}

/// Returns the number of segments that a connection queues at a time. Linux
/// passes 1 ms of data to the device in one buffer, and more if the round trip
/// is short (`tcp_tso_rtt_log`). The bounds are fitted to measurements.
int64_t burst_limit(const tcp_path& path) {
  constexpr double offload_max = 65536 / segment_payload_bytes;
  auto segments = 1e-3 / path.packet_time
                  + offload_max * std::exp2(-path.round_trip / 512e-6);
  return std::llround(std::clamp(segments, 5.0, offload_max / 2));
}

} // namespace

packetized_size packetize(uint64_t message_bytes) {
  auto bytes = static_cast<double>(message_bytes) + message_header_bytes;
  bytes += std::ceil(bytes / tls_record_bytes) * tls_header_bytes;
  auto segments = std::ceil(bytes / segment_payload_bytes);
  return {static_cast<int64_t>(segments),
          bytes + segments * packet_header_bytes};
}

tcp_conditions conditions_of(const link_properties& forward,
                             const link_properties& reverse,
                             const transport_settings& settings) {
  std::chrono::duration<double> round_trip = forward.latency + reverse.latency;
  tcp_conditions result{{round_trip.count(), forward.packet_loss}, settings};
  // A measured rate already includes the effects of packet loss and of the
  // window limit, so do not apply those again.
  if (forward.connection_rate != unlimited) {
    result.max_rate = forward.connection_rate * packet_bytes
                      / segment_payload_bytes
                      * static_cast<double>(settings.connections);
    result.path.packet_loss = 0;
    result.settings.max_window = int64_t{1} << 36;
  } else if (result.path.round_trip == 0 && forward.packet_loss == 0) {
    result.settings.connections = 1; // it fills the path
  }
  result.path.packet_time
    = packet_bytes / std::min(forward.capacity, result.max_rate);
  return result;
}

bool tcp_window::is_steady(const tcp_path& path,
                           const transport_settings& settings) const {
  return path.packet_loss == 0 && sent_in_round_ == 0
         && window_ >= static_cast<double>(settings.max_window)
                         / segment_payload_bytes;
}

tcp_transmission tcp_window::send(double now, int64_t segments,
                                  const tcp_path& path,
                                  const transport_settings& settings) {
  if (now >= round_end_) {
    next_round(now, path, settings);
    if (settings.algorithm == congestion_control::cubic)
      restart_after_idle(now - last_sent_, path);
  }
  tcp_transmission result;
  if (!settings.is_fair_queueing)
    result.share = std::exp(share_deviation(segments) * stream_.normal());
  auto has_waited = false;
  int64_t work = 0;
  // Each iteration is one round trip, which sends at most one window.
  for (auto time = now;; next_round(time, path, settings)) {
    // To bound the work for a long message, skip to its last window at the
    // path's long-run rate.
    if (is_steady(path, settings)
          ? static_cast<double>(segments) > 2 * window_
          : work > work_per_message && segments > skipped_segments_min) {
      auto mean = long_run_of(path, settings);
      auto rest = (segments - 1) % static_cast<int64_t>(window_) + 1;
      auto skipped = static_cast<double>(std::exchange(segments, rest) - rest);
      time += skipped * mean.seconds;
      round_end_ = time + path.round_trip;
      result.retransmissions += std::llround(skipped * mean.retransmissions);
      has_waited |= mean.waits;
    }
    auto room = static_cast<int64_t>(window_) - sent_in_round_;
    auto burst = std::clamp<int64_t>(room, 0, segments);
    auto lost = send_burst(burst, path);
    work += 1 + lost.count;
    result.retransmissions += lost.count;
    time += static_cast<double>(burst) * path.packet_time;
    if (burst == segments) {
      if (!settings.is_fair_queueing)
        result.burst_segments = std::min(burst, burst_limit(path));
      if (has_waited)
        result.window_limited_time
          = time - now
            - static_cast<double>(result.burst_segments) * path.packet_time;
      result.recovery_time = draw_recovery_time(lost, path);
      result.segments_after_loss = lost.trailing;
      return result;
    }
    // The window is full. Wait for acknowledgments, and resend lost segments.
    segments -= burst - lost.count;
    auto resumes = window_opens(time, path);
    has_waited |= resumes > time;
    time = std::max(time, resumes);
  }
}

tcp_window::long_run
tcp_window::long_run_of(const tcp_path& path,
                        const transport_settings& settings) {
  thread_local std::map<
    std::tuple<double, double, double, congestion_control, int64_t>, long_run>
    known;
  auto [entry, is_new]
    = known.try_emplace({path.round_trip, path.packet_loss, path.packet_time,
                         settings.algorithm, settings.max_window});
  if (is_new)
    entry->second = sample_long_run(path, settings);
  return entry->second;
}

tcp_window::long_run
tcp_window::sample_long_run(const tcp_path& path,
                            const transport_settings& settings) {
  tcp_window sender;
  double time = 0;
  auto sample = [&](int64_t work) {
    auto start = time;
    double delivered = 0;
    long_run sum;
    while (work > 0 || delivered == 0) {
      sender.next_round(time, path, settings);
      auto burst = static_cast<int64_t>(sender.window_);
      auto lost = sender.send_burst(burst, path).count;
      work -= 1 + lost;
      delivered += static_cast<double>(burst - lost);
      sum.retransmissions += static_cast<double>(lost);
      time += static_cast<double>(burst) * path.packet_time;
      auto resumes = sender.window_opens(time, path);
      sum.waits |= resumes > time;
      time = std::max(time, resumes);
    }
    return long_run{(time - start) / delivered, sum.retransmissions / delivered,
                    sum.waits};
  };
  sample(work_per_message); // slow start
  return sample(path.packet_loss > 0 ? work_per_path : work_per_message);
}

tcp_window::losses tcp_window::send_burst(int64_t segments,
                                          const tcp_path& path) {
  auto lost = draw_losses(segments, path.packet_loss);
  sent_in_round_ += segments;
  lost_in_round_ += lost.count;
  return lost;
}

double tcp_window::window_opens(double now, const tcp_path& path) const {
  // Without an acknowledgment, only a timeout reveals the loss.
  return lost_in_round_ == sent_in_round_ ? now + retransmission_timeout(path)
                                          : round_end_;
}

tcp_window::losses tcp_window::draw_losses(int64_t segments,
                                           double probability) {
  losses result{0, segments};
  while (probability > 0) {
    // The number of segments before the next loss is geometric.
    auto delivered = std::log1p(-stream_.uniform()) / std::log1p(-probability);
    if (delivered >= static_cast<double>(result.trailing))
      break;
    result.trailing -= static_cast<int64_t>(delivered) + 1;
    ++result.count;
  }
  return result;
}

double tcp_window::draw_recovery_time(const losses& lost,
                                      const tcp_path& path) {
  if (lost.count == 0)
    return 0;
  // Later segments trigger a fast retransmit.
  auto result
    = lost.trailing > 0 ? path.round_trip : retransmission_timeout(path);
  while (stream_.uniform() < path.packet_loss)
    result += retransmission_timeout(path);
  return result;
}

void tcp_window::next_round(double now, const tcp_path& path,
                            const transport_settings& settings) {
  auto sent = static_cast<double>(sent_in_round_);
  // With CUBIC, shrink the window after a loss. Otherwise double it in slow
  // start, or let it follow the CUBIC curve if the sender has used all of it.
  if (lost_in_round_ > 0 && settings.algorithm == congestion_control::cubic) {
    window_before_loss_ = window_;
    growth_time_ = 0;
    window_ = std::max(window_min, window_ * cubic_decrease);
    slow_start_threshold_ = window_;
  } else if (window_ < slow_start_threshold_) {
    window_ = std::clamp(2 * sent, window_, slow_start_threshold_);
  } else if (sent >= std::floor(window_)) {
    avoid_congestion(path.round_trip);
  }
  window_ = std::min(window_, static_cast<double>(settings.max_window)
                                / segment_payload_bytes);
  round_end_ = now + path.round_trip;
  sent_in_round_ = 0;
  lost_in_round_ = 0;
}

void tcp_window::avoid_congestion(double round_trip) {
  growth_time_ += round_trip;
  // The cubic curve returns to the window before the loss after `plateau`
  // seconds. The window grows at least as fast as with Reno.
  auto plateau
    = std::cbrt(window_before_loss_ * (1 - cubic_decrease) / cubic_scale);
  auto cubic
    = cubic_scale * std::pow(growth_time_ - plateau, 3) + window_before_loss_;
  window_ = std::clamp(cubic, window_ + reno_increase, 1.5 * window_);
}

void tcp_window::restart_after_idle(double idle, const tcp_path& path) {
  // Halve the window for each idle timeout, down to the initial window.
  auto timeouts = std::floor(idle / retransmission_timeout(path));
  if (timeouts < 1)
    return;
  slow_start_threshold_ = std::max(slow_start_threshold_, 0.75 * window_);
  window_ = std::max(std::min(window_, initial_window),
                     window_ * std::exp2(-timeouts));
}

tcp_transmission send_striped(std::span<tcp_window> streams, double now,
                              int64_t segments, tcp_path path,
                              const transport_settings& settings) {
  auto count = std::ssize(streams);
  path.packet_time *= static_cast<double>(count);
  std::vector<tcp_transmission> parts;
  for (int64_t i = 0; auto& stream : streams)
    parts.push_back(stream.send(now, (segments + i++) / count, path, settings));
  // Start from the slowest stream. A faster stream delays the message only if
  // its recovery from a loss takes longer than its head start.
  auto result
    = std::ranges::max(parts, {}, &tcp_transmission::window_limited_time);
  result.retransmissions = result.burst_segments = 0;
  result.segments_after_loss *= count;
  result.share = 0;
  for (const auto& part : parts) {
    result.share += part.share;
    result.retransmissions += part.retransmissions;
    result.burst_segments += part.burst_segments;
    auto head_start = result.window_limited_time - part.window_limited_time;
    if (part.recovery_time - head_start > result.recovery_time) {
      result.recovery_time = part.recovery_time - head_start;
      result.segments_after_loss = part.segments_after_loss * count;
    }
  }
  result.share /= static_cast<double>(count);
  return result;
}

bool tcp_window::is_valid() const noexcept {
  constexpr int64_t segments_max = int64_t{1} << 40;
  return window_ >= window_min && window_ < segments_max
         && slow_start_threshold_ >= window_min && lost_in_round_ >= 0
         && sent_in_round_ >= lost_in_round_ && sent_in_round_ < segments_max
         && std::isfinite(window_before_loss_ + growth_time_ + round_end_
                          + last_sent_);
}

} // namespace caps
