// Derives the communication graph of the live nodes after a membership change,
// for the membership actor and for checks during planning. A partition here is
// an injected network fault.

#pragma once

#include "actors/links/ring_layout.hpp"
#include "messages/membership.hpp"
#include "models/mixing/mixing.hpp"

#include <functional>
#include <set>
#include <vector>

namespace caps {

/// The topology with all nodes present, and the rules for deriving the topology
/// of a membership view (a list of live nodes) from it.
struct full_graph {
  /// Out-neighbors and in-neighbors of each node.
  adjacency out;
  adjacency in;
  bool directed = false;
  /// Uses uniform weights 1/(degree + 1) instead of Metropolis-Hastings
  /// weights.
  bool uniform = false;
  /// Uses lazy mixing, (I + W)/2.
  bool lazy = false;
  /// Whether edges are added to reconnect a disconnected view.
  bool heals = true;
  /// Whether the edges of each view are a directed ring through its nodes.
  bool ring = false;
  ring_layout layout{};
};

/// The edges of one node, by ascending neighbor id.
struct node_edges {
  std::vector<weighted_peer> in;
  std::vector<node_id> out;
  double self_weight = 1;
};

/// Returns whether a partition currently blocks messages from one node to
/// another.
using partition_predicate = std::function<bool(node_id, node_id)>;

/// Returns each node's edges in the subgraph of live nodes, minus partitioned
/// edges, plus healing edges. Mixing weights are recomputed and are doubly
/// stochastic if those of the full graph are. Nodes that are not live have no
/// edges.
///
/// Healing orders the components by smallest id and connects each to its
/// predecessor, choosing the node of lowest degree (then lowest id) on either
/// side. Fully partitioned components stay disconnected.
///
/// With `full_graph::ring`, the ring follows its layout unless it must avoid a
/// partitioned edge, and has the edges of a hierarchical all-reduce unless one
/// of them is partitioned. If several rings result, only the largest is kept.
/// The nodes outside of it have no edges and a self weight of 0.
std::vector<node_edges> edges_among(const full_graph& all,
                                    const std::set<node_id>& live_nodes,
                                    const partition_predicate& partitioned);

} // namespace caps
