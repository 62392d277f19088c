// Fits the simulated network to the message delays of a recorded run.

#pragma once

#include "runtime/experiments/calibration/recorded_traffic.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace caps {

/// The keys of [network] that `calibrate` fits to a recording's message delays.
enum class network_key : uint8_t {
  uplink,
  downlink,
  latency,
  message_overhead,
  sync_overhead,
  host_rate
};

/// How well a recording determines a value.
enum class fit_status : uint8_t {
  /// The recorded delays determine it; the estimate is reliable.
  fitted,
  /// Set by the user.
  given,
  /// Every higher capacity fits as well.
  lower_bound,
  /// Changing the value by 20 % (a time by at least 0.5 ms) fits equally well,
  /// or the fit as a whole is unreliable, as with poorly aligned clocks.
  undetermined,
};

/// One value of the network that is fitted or given.
struct network_parameter {
  network_key key = network_key::uplink;
  /// Seconds, or seconds per byte for a rate, so that delays are about
  /// linear in it and 0 means no delay.
  double value = 0;
  fit_status status = fit_status::undetermined;
  /// The host that has this capacity. If unset, the value applies to all hosts
  /// without a parameter of their own.
  std::optional<size_t> host{};

  bool is_capacity() const noexcept {
    return key == network_key::uplink || key == network_key::downlink;
  }

  bool is_rate() const noexcept {
    return is_capacity() || key == network_key::host_rate;
  }
};

struct network_fit {
  /// One for each `network_key` in that order, then those of single hosts.
  std::vector<network_parameter> parameters;
  /// Roughly the mean relative error of the predicted delays; unset if no
  /// message can be compared.
  std::optional<double> error{};
  /// Whether the run cannot separate latency from capacity.
  bool is_confounded = false;
};

/// Finds the parameters with which the network model predicts the recorded
/// delays best. Prefers the simpler network where two fit equally well.
/// @param network supplies hosts, sites, packet loss and the TCP settings
/// @param start one parameter for each `network_key`, 0 unless it is given
/// @param per_host whether single hosts may get their own capacities
network_fit fit_network(const recorded_traffic& traffic,
                        const network_description& network,
                        std::vector<network_parameter> start, bool per_host,
                        uint64_t seed);

} // namespace caps
