#pragma once

#include "runtime/recording/store/recording_part.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// The offset of a clock from a reference clock, as a linear function of the
/// clock's own time.
struct clock_offset {
  /// Nanoseconds ahead of the reference when the clock reads `at`.
  double offset = 0;
  /// Nanoseconds gained per nanosecond.
  double drift = 0;
  int64_t at = 0;
  /// Error bound in nanoseconds: half the minimum round-trip time.
  double uncertainty = 0;

  /// Converts a time on this clock to the reference clock.
  int64_t corrected(int64_t time) const;
};

/// Estimates clock offsets and drift between hosts from recorded message
/// timestamps. It runs afterward, when the recordings of a run's processes are
/// merged into one timeline.
///
/// Within each second, the fastest message in each direction bounds the offset
/// from one side, as in NTP (RFC 5905) but without probe messages. A
/// least-squares line through these per-second estimates gives the drift.
class clock_alignment {
public:
  /// Adds a message from host `from` to host `to`. The send and receive times
  /// are in nanoseconds, each on the respective host's clock.
  void add(size_t from, size_t to, int64_t sent, int64_t received);

  /// Returns the offsets of clocks 0 to `clocks` - 1 from clock 0, each along
  /// the path with the lowest uncertainty. An entry is `nullopt` if no path
  /// with traffic in both directions reaches that clock.
  std::vector<std::optional<clock_offset>> offsets(size_t clocks) const;

private:
  /// The minimum one-way delays within one second. Both include the clock
  /// offset.
  struct min_delays {
    std::optional<int64_t> outbound;
    std::optional<int64_t> inbound;
  };
  /// Keyed by the second on the lower-numbered clock.
  using delays_by_second = std::map<int64_t, min_delays>;

  static std::optional<clock_offset> fit(const delays_by_second& all);

  /// Keyed by pair of clocks, lower index first.
  std::map<std::pair<size_t, size_t>, delays_by_second> pairs_;
};

/// Returns the clock offset of each part (the recording of one process) from
/// the first part that has events. The offset is zero on the same host and is
/// otherwise estimated from the messages between nodes. In a run with
/// `training.duration`, drift is left uncorrected, because the learning rate
/// may depend on the event times.
/// @param remarks receives one line per remote host, describing its offset
std::vector<clock_offset>
part_clock_offsets(const std::vector<std::unique_ptr<recording_part>>& parts,
                   std::vector<std::string>& remarks);

} // namespace caps
