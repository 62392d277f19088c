#pragma once

#include "actors/links/link_traffic.hpp"
#include "actors/links/ring_path.hpp"
#include "actors/network/network_model.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace caps {

/// The messages of one operation on a ring of n nodes. In each hop, every node
/// sends one message to its successor. It begins the next hop once it has its
/// predecessor's message of this hop.
struct ring_traffic {
  /// When each rank sends its first message.
  std::vector<std::chrono::nanoseconds> starts;
  /// The bytes of each rank's first message. A message keeps its size on its
  /// way around the ring.
  std::vector<int64_t> sizes;
  size_t hops = 0;
  /// See `transfer_request::round`.
  int64_t round = no_round;

  /// Returns the bytes that `rank` sends in `hop`.
  size_t size_at(size_t rank, size_t hop) const;

  /// Returns the bytes that each rank sends in all hops together.
  std::vector<int64_t> bytes_by_rank() const;
};

/// Computes when the nodes of a ring complete an operation, without sending its
/// messages. It applies its own `link_traffic` and `network_model`, with the
/// seeds of the run's. So the times are those of real messages, as long as the
/// links carry nothing else. Only if all connections of a network are alike and
/// have reached a steady pace does it extrapolate the remaining hops.
class ring_timing {
public:
  using duration = std::chrono::nanoseconds;

  /// Returns when each rank has got its last message, and keeps the state of
  /// the links for the next operation.
  std::vector<duration> complete(const ring_path& path, ring_traffic traffic);

  /// @throws input_error if the restored state is invalid
  void visit_state(state_visitor& visitor, const ring_path& path);

private:
  /// Creates the models, or adapts them to the settings of a fork.
  void follow(const ring_path& path);
  std::vector<duration> over_links(const ring_traffic& traffic);
  std::vector<duration> over_network(const ring_path& path,
                                     const ring_traffic& traffic);

  /// By rank.
  std::vector<link_traffic> links_;
  /// Unset while the network has been ideal.
  std::optional<network_model> network_;
  /// When each rank's last message has left its host.
  std::vector<duration> departures_;
  /// The time of all hops that were extrapolated. The clock of the models is
  /// behind by it, or their connections would seem to have been idle.
  duration skipped_{0};
};

} // namespace caps
