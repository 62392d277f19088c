// What the nodes and their messengers share about a condensed ring; see
// actors/protocols/groups/ring/condensed_ring.hpp.

#pragma once

#include "actors/links/link_model.hpp"
#include "messages/node_id.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace caps {

class network_topology;

/// The links that the messages of a flat ring cross.
struct ring_path {
  /// The nodes by rank, starting with node 0.
  std::vector<node_id> nodes;
  /// The link from each rank to the next.
  std::vector<link_model> links;
  std::shared_ptr<const network_topology> network;
  /// The scenario's seed, for the random streams of the links.
  uint64_t seed = 0;
  /// Whether messages may be lost or duplicated, or a node may crash.
  bool is_disturbed = false;
};

/// The kind of a message that exists only in the simulator. It takes no time
/// and is no traffic.
inline constexpr const char* ring_lap_kind = "ring_lap";

/// The kind of a message that stands for all messages of one operation on its
/// link. Its scalars are their number, their bytes, and the `node_context::now`
/// in nanoseconds at which the receiver has got them all.
inline constexpr const char* ring_hops_kind = "ring_hops";
inline constexpr const char* hops_messages_field = "messages";
inline constexpr const char* hops_bytes_field = "bytes";
inline constexpr const char* hops_arrival_field = "arrival";

} // namespace caps
