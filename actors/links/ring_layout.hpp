#pragma once

#include "messages/node_id.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace caps {

/// A node's place in one directed ring.
struct ring_position {
  int64_t rank = 0;
  int64_t size = 1;
  /// `no_node` if the node is alone.
  node_id predecessor = no_node;
  node_id successor = no_node;
};

/// The two rings of a node in an all-reduce. A reduce-scatter in each site
/// leaves one slice of the site's sum on each of `slices` nodes. The nodes with
/// the same slice all-reduce it across the sites, and an all-gather in each
/// site distributes the result. In a flat all-reduce, each node is its own
/// site.
struct allreduce_route {
  ring_position in_site{};
  /// Has size 1 at a node without a slice.
  ring_position across_sites{};
  /// The size of the smallest site.
  int64_t slices = 1;
};

/// The order of the nodes in a ring, and their sites (groups of nearby hosts,
/// such as a data center). When nodes leave or join, the others keep their
/// relative order and their sites.
struct ring_layout {
  /// Position by node id; empty for ascending ids.
  std::vector<int64_t> positions{};
  /// Site by node id; empty for a flat all-reduce. The nodes of a site have
  /// consecutive positions.
  std::vector<int64_t> sites{};

  int64_t position_of(node_id id) const {
    return positions.empty() ? id : positions.at(static_cast<size_t>(id));
  }

  /// Returns `nodes` by ascending position.
  std::vector<node_id> sorted(std::vector<node_id> nodes) const;

  /// Returns the route of each node of a hierarchical all-reduce.
  /// @param ring at least one node, `sorted`
  /// @pre `sites` is not empty
  std::vector<allreduce_route> routes(const std::vector<node_id>& ring) const;
};

} // namespace caps
