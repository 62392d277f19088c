#pragma once

#include "messages/base/options.hpp"

#include <chrono>
#include <string>

namespace caps {

/// The keys of [network] that set host costs: the simulated time that a host's
/// software spends on sending and compressing, apart from the transfer itself.
/// Rates are text for `parse_bandwidth`, such as "1GB/s". The keys of `profile`
/// and `rate` are `host_profile` and `host_rate`.
struct host_cost_options {
  /// Supplies the defaults of the other members: "ideal" (no costs), or the
  /// measured costs of "caps", "gloo" or "hivemind".
  std::string profile = "ideal";
  /// Delay per round, before a node sends its first tensors.
  std::chrono::nanoseconds sync_overhead{0};
  /// Processing time per message at the sender.
  std::chrono::nanoseconds message_overhead{0};
  /// How fast a host serializes, copies and sums the bytes that it sends.
  std::string rate = "unlimited";
  /// Rates by compressor, as an inline TOML table. A compressor that is not
  /// listed here has the profile's rate.
  std::string compression_rates = "{}";

  void describe(option_visitor& visitor);

  /// Returns `profile`, or "custom" if another key departs from it.
  std::string name() const;

  /// Returns a compressor's rate; empty if it has none.
  std::string compression_rate(const std::string& compressor) const;
};

} // namespace caps
