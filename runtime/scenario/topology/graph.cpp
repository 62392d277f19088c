// A communication topology, as sorted out-neighbor lists without self-loops. It
// says which nodes exchange messages. This file builds such a graph edge by
// edge, and tests whether it is connected.

#include "runtime/scenario/topology/graph.hpp"

#include "models/mixing/mixing.hpp"
#include "models/tensor/memory.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

/// Inserts `node` into a sorted list if it is absent.
void insert(std::vector<int64_t>& sorted, int64_t node) {
  auto i = std::lower_bound(sorted.begin(), sorted.end(), node);
  if (i == sorted.end() || *i != node)
    sorted.insert(i, node);
}

} // namespace

int64_t graph::edges() const noexcept {
  int64_t result = 0;
  for (const auto& targets : out)
    result += static_cast<int64_t>(targets.size());
  return directed ? result : result / 2;
}

std::vector<std::vector<int64_t>> graph::in() const {
  std::vector<std::vector<int64_t>> result(out.size());
  for (size_t from = 0; from < out.size(); ++from)
    for (auto to : out[from])
      result[static_cast<size_t>(to)].push_back(static_cast<int64_t>(from));
  return result;
}

graph empty_graph(int64_t nodes, bool directed) {
  graph result;
  result.out.resize(static_cast<size_t>(nodes));
  result.directed = directed;
  return result;
}

void require_memory_for_edges(int64_t nodes, int64_t degree) {
  // An edge is stored in the graph, the mixing matrix and the configurations
  // of both of its nodes.
  constexpr double bytes_per_neighbor = 44;
  require_memory(
    bytes_per_neighbor * static_cast<double>(nodes)
      * static_cast<double>(degree),
    fmt::format("nodes.count: {} nodes with {} neighbors each", nodes, degree));
}

void add_edge(graph& topology, int64_t from, int64_t to) {
  for (auto end : {from, to})
    if (end < 0 || end >= topology.nodes())
      throw input_error(fmt::format("edge {} - {}: there is no node {}, nodes "
                                    "are 0 to {}",
                                    from, to, end, topology.nodes() - 1));
  if (from == to)
    throw input_error(fmt::format("edge {} - {} is a self-loop", from, to));
  insert(topology.out[static_cast<size_t>(from)], to);
  if (!topology.directed)
    insert(topology.out[static_cast<size_t>(to)], from);
}

bool is_connected(const graph& topology) {
  if (topology.nodes() == 0)
    return true;
  // All nodes reach each other if node 0 reaches all, and all reach node 0.
  return !std::ranges::contains(reached_from(topology.out, 0), false)
         && (!topology.directed
             || !std::ranges::contains(reached_from(topology.in(), 0), false));
}

std::vector<int64_t> reachable_from_first(const graph& topology) {
  auto seen = reached_from(topology.out, 0);
  std::vector<int64_t> result;
  for (size_t i = 0; i < seen.size(); ++i)
    if (seen[i])
      result.push_back(static_cast<int64_t>(i));
  return result;
}

} // namespace caps
