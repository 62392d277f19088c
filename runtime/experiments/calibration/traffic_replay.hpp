#pragma once

#include "actors/network/network_topology.hpp"
#include "runtime/experiments/calibration/recorded_traffic.hpp"

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace caps {

/// The objective function of `fit_network`. Sends recorded messages through a
/// `network_model` and compares their delays with the recorded ones.
///
/// Real TCP connections share a link less evenly than the model's flows, but
/// the last one finishes at the same time. So the delay that is compared is the
/// drain time: from sending a message until it and all earlier messages with
/// the same sending or receiving host have arrived.
class traffic_replay {
public:
  /// @param network determines the hosts of the nodes
  /// @pre `traffic` outlives this object, and has a message that counts toward
  /// the error (`is_scored`)
  traffic_replay(const recorded_traffic& traffic,
                 const network_description& network, uint64_t seed);

  /// Returns the mean absolute error of the logarithms of the delays, which is
  /// about their relative error. If delays are random, as with packet loss,
  /// returns its generalization to several samples, the continuous ranked
  /// probability score (Gneiting and Raftery 2007).
  /// @pre `network` has the same hosts and packet loss as in the constructor
  double error(network_description network) const;

  /// Whether `error` is an estimate from random samples.
  bool is_random() const noexcept { return is_random_; }

private:
  /// Seconds, by message.
  using times = std::vector<double>;

  /// Whether a later message used the same link before this one had arrived.
  bool is_overlapped(size_t message) const;
  std::vector<double> message_weights() const;
  /// Returns the error of the messages that were faster than on an idle path.
  double too_fast_error(const network_topology& network) const;
  /// Returns the arrival times.
  times simulate(const std::shared_ptr<const network_topology>& network,
                 uint64_t seed) const;
  times log_drain_times(const times& arrivals) const;

  const recorded_traffic& traffic_;
  uint64_t seed_;
  size_t host_count_;
  bool is_random_;
  /// The sending and receiving host of each message.
  std::vector<std::pair<size_t, size_t>> hosts_;
  times sent_;
  times arrived_;
  /// The logarithms of the recorded drain times.
  times recorded_;
  /// The weight of each message. The weights sum to 1.
  std::vector<double> weights_;
};

} // namespace caps
