// A node's place in a run: its role, its neighbors and the servers.

#pragma once

#include "messages/node_id.hpp"
#include "models/kernels/fused_pass.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace caps {

/// A node at the other end of an incoming edge.
struct neighbor {
  node_id id = no_node;
  /// Weight of the neighbor's parameters in an average over the edges of
  /// this node (an entry of the run's mixing matrix).
  double weight = 0;
};

inline bool has_neighbor(const std::vector<neighbor>& all, node_id id) {
  return std::ranges::binary_search(all, id, {}, &neighbor::id);
}

/// A node's role in a run.
enum class node_role : uint8_t {
  /// Trains and keeps parameters of its own.
  peer,
  /// Computes gradients for the parameter servers. Federated clients and site
  /// aggregators also have this role.
  worker,
  /// Holds all parameters or a slice of them; has no data.
  parameter_server,
};

/// A parameter server and the parameter range it owns.
struct server_slice {
  node_id server = no_node;
  element_range part;
};

} // namespace caps
