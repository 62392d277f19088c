#pragma once

#include "messages/base/options.hpp"

#include <chrono>
#include <string>

namespace caps {

/// The keys of [network] that describe the hosts' software. Rates are text for
/// `parse_bandwidth`.
struct host_cost_options {
  /// Supplies the defaults of the other members.
  std::string profile = "ideal";
  std::chrono::nanoseconds sync_overhead{0};
  std::chrono::nanoseconds message_overhead{0};
  std::string rate = "unlimited";
  /// Rates by compressor, as an inline TOML table. They add to the profile's.
  std::string compression_rates = "{}";

  void describe(option_visitor& visitor);

  /// Returns `profile`, or "custom" if another key departs from it.
  std::string name() const;

  /// Returns a compressor's rate; empty if it has none.
  std::string compression_rate(const std::string& compressor) const;
};

} // namespace caps
