#pragma once

#include "actors/links/link_model.hpp"
#include "actors/network/network_topology.hpp"
#include "actors/network/transfer.hpp"

#include <chrono>
#include <map>
#include <utility>
#include <vector>

namespace caps {

class recording_file;
struct scenario;

/// A message between two hosts, whose delay `fit_network` tries to reproduce.
struct recorded_message {
  transfer_request request;
  std::chrono::nanoseconds sent{0};
  std::chrono::nanoseconds arrived{0};
  /// Whether the delay counts in the fit's error. If not, the message only
  /// loads the links. That is so if its receiver had not started yet or was
  /// warming up, or if the messages that compete with it were not read.
  bool is_scored = true;
};

/// The messages between hosts at the beginning of a recorded run.
struct recorded_traffic {
  /// Sorted by send time.
  std::vector<recorded_message> messages;
  /// The delays that the scenario's [link] and [[edge]] injected, by source and
  /// destination. Ideal links are omitted.
  std::map<std::pair<node_id, node_id>, link_model> links;
  /// Error bound of the clock alignment; 0 if all nodes used the same clock.
  std::chrono::nanoseconds clock_uncertainty{0};

  /// Whether one-way delays are accurate to a millisecond.
  bool has_aligned_clocks() const noexcept {
    return clock_uncertainty <= std::chrono::milliseconds{1};
  }

  /// Whether the sizes of the scored messages differ enough to separate latency
  /// from capacity.
  bool has_different_sizes() const;
};

/// Reads about the first 600 messages between the hosts of `network`.
/// @throws data_error if an event has an impossible node, size or time
/// @throws input_error if a `link.trace` cannot be read
recorded_traffic read_traffic(recording_file& file, const scenario& run,
                              const network_topology& network);

} // namespace caps
