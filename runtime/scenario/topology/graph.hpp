#pragma once

#include "messages/base/options.hpp"
#include "messages/base/random_stream.hpp"
#include "messages/base/registry.hpp"

#include <cstdint>
#include <vector>

namespace caps {

/// A communication topology, as sorted out-neighbor lists without self-loops.
/// An undirected graph lists each edge at both ends.
struct graph {
  std::vector<std::vector<int64_t>> out;
  bool directed = false;

  int64_t nodes() const noexcept { return static_cast<int64_t>(out.size()); }

  /// Number of edges; an undirected edge counts once.
  int64_t edges() const noexcept;

  /// Returns the sorted in-neighbors of each node.
  std::vector<std::vector<int64_t>> in() const;
};

/// A graph of `nodes` nodes without edges.
graph empty_graph(int64_t nodes, bool directed = false);

/// Refuses a graph that would not fit in memory. Call it before building a
/// dense graph, such as a complete one, whose edges grow quadratically.
/// @param degree the mean number of neighbors
/// @throws input_error if a plan with that many edges exceeds the memory
void require_memory_for_edges(int64_t nodes, int64_t degree);

/// Adds an edge if it is absent, in both directions unless the graph is
/// directed.
/// @throws input_error for an invalid node id or a self-loop
void add_edge(graph& topology, int64_t from, int64_t to);

/// Whether every node can reach every other one.
bool is_connected(const graph& topology);

/// The nodes reachable from node 0, by ascending id; for error messages.
std::vector<int64_t> reachable_from_first(const graph& topology);

/// Builds a topology for a node count; random topologies use the stream. Throws
/// `input_error` if no such graph of that size exists.
using topology_factory = factory<graph, int64_t /* nodes */, random_stream&>;

/// The built-in topologies.
registry<topology_factory> built_in_topologies();

} // namespace caps
