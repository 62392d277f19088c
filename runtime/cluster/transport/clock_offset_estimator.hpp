#pragma once

#include <cstdint>
#include <optional>

namespace caps {

/// Estimates the offset of another host's clock, to measure the latency of its
/// messages. It uses the probe with the shortest round-trip time, as NTP does
/// (RFC 5905). The error is at most half that time.
class clock_offset_estimator {
public:
  /// Records a probe reply. All times are in nanoseconds.
  /// @param asked local time when the probe was sent
  /// @param answered peer time when it was answered
  /// @param now local time when the reply arrived
  void take(int64_t asked, int64_t answered, int64_t now) noexcept {
    auto took = now - asked;
    // Age the best sample, because clocks drift.
    if (offset_)
      min_round_trip_ += min_round_trip_ / 16;
    if (offset_ && took > min_round_trip_)
      return;
    min_round_trip_ = took;
    offset_ = answered - asked - took / 2;
  }

  /// Peer time minus local time; `nullopt` before the first reply.
  std::optional<int64_t> offset() const noexcept { return offset_; }

private:
  std::optional<int64_t> offset_;
  int64_t min_round_trip_ = 0;
};

} // namespace caps
