// Mixing matrices: the weights with which each node averages its own and its
// neighbors' models. This file builds and validates them, for planning and
// again when the membership changes. `graph[i]` lists the nodes from which node
// i receives, and `neighbors[i]` their weights.

#include "models/mixing/mixing.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <numeric>

namespace caps {

namespace {

/// The rounding error that the checks accept in a weight or a sum of weights.
constexpr double weight_tolerance = 1e-9;

size_t index(int64_t node) {
  return static_cast<size_t>(node);
}

/// Returns the graph with all edges reversed.
adjacency reversed(const adjacency& graph) {
  adjacency result(graph.size());
  for (size_t i = 0; i < graph.size(); ++i)
    for (auto j : graph[i])
      result[index(j)].push_back(static_cast<int64_t>(i));
  return result;
}

void check_reached(const adjacency& graph, const char* description) {
  auto seen = reached_from(graph, 0);
  auto missing = std::count(seen.begin(), seen.end(), false);
  if (missing == 0)
    return;
  auto first = std::find(seen.begin(), seen.end(), false) - seen.begin();
  throw input_error(fmt::format("the graph is not connected: node {} {} node 0 "
                                "({} of {} nodes are cut off)",
                                first, description, missing, graph.size()));
}

} // namespace

std::vector<bool> reached_from(const adjacency& graph, int64_t start) {
  std::vector<bool> result(graph.size());
  std::vector<int64_t> open{start};
  result[index(start)] = true;
  while (!open.empty()) {
    auto i = open.back();
    open.pop_back();
    for (auto j : graph[index(i)]) {
      if (result[index(j)])
        continue;
      result[index(j)] = true;
      open.push_back(j);
    }
  }
  return result;
}

double weight_between(const mixing_matrix& weights, size_t i, size_t j) {
  const auto& list = weights.graph[i];
  auto k = std::find(list.begin(), list.end(), static_cast<int64_t>(j));
  return k == list.end()
           ? 0
           : weights.neighbors[i][static_cast<size_t>(k - list.begin())];
}

void check_adjacency(const adjacency& graph) {
  auto nodes = static_cast<int64_t>(graph.size());
  std::vector<size_t> seen_by(graph.size(), graph.size());
  for (size_t i = 0; i < graph.size(); ++i) {
    for (auto j : graph[i]) {
      if (j < 0 || j >= nodes)
        throw input_error(fmt::format("node {} has neighbor {}, but there are "
                                      "only {} nodes",
                                      i, j, nodes));
      if (index(j) == i)
        throw input_error(fmt::format("node {} is its own neighbor", i));
      if (seen_by[index(j)] == i)
        throw input_error(fmt::format("node {} has neighbor {} twice", i, j));
      seen_by[index(j)] = i;
    }
  }
}

void check_connected(const adjacency& graph) {
  check_adjacency(graph);
  if (graph.empty())
    return;
  // Every node reaches every other if all reach node 0 and node 0 reaches all.
  check_reached(graph, "cannot reach");
  check_reached(reversed(graph), "is unreachable from");
}

mixing_matrix uniform_mixing(adjacency graph) {
  check_adjacency(graph);
  mixing_matrix result;
  for (const auto& list : graph) {
    auto share = 1.0 / static_cast<double>(list.size() + 1);
    result.self.push_back(share);
    result.neighbors.emplace_back(list.size(), share);
  }
  result.graph = std::move(graph);
  return result;
}

mixing_matrix metropolis_hastings_mixing(adjacency graph) {
  check_adjacency(graph);
  // Sorted lists allow binary search.
  auto is_sorted = std::ranges::all_of(graph, std::ranges::is_sorted);
  mixing_matrix result;
  for (size_t i = 0; i < graph.size(); ++i) {
    std::vector<double> row;
    double rest = 1;
    for (auto j : graph[i]) {
      const auto& other = graph[index(j)];
      auto own = static_cast<int64_t>(i);
      if (is_sorted ? !std::ranges::binary_search(other, own)
                    : !std::ranges::contains(other, own))
        throw input_error(
          fmt::format("Metropolis-Hastings weights require an undirected "
                      "graph: node {} has neighbor {}, but not vice versa",
                      i, j));
      auto degree = std::max(graph[i].size(), other.size());
      row.push_back(1.0 / static_cast<double>(degree + 1));
      rest -= row.back();
    }
    result.self.push_back(rest);
    result.neighbors.push_back(std::move(row));
  }
  result.graph = std::move(graph);
  return result;
}

void set_weight(mixing_matrix& weights, size_t i, size_t j, double weight) {
  const auto& list = weights.graph[i];
  auto k = std::find(list.begin(), list.end(), static_cast<int64_t>(j));
  if (k == list.end())
    throw input_error(fmt::format("node {} does not send to node {}", j, i));
  auto& row = weights.neighbors[i];
  row[static_cast<size_t>(k - list.begin())] = weight;
  weights.self[i] = 1 - std::accumulate(row.begin(), row.end(), 0.0);
}

void check_weights(const mixing_matrix& weights) {
  for (size_t i = 0; i < weights.self.size(); ++i)
    if (!(weights.self[i] >= -weight_tolerance))
      throw input_error(
        fmt::format("the neighbor weights of node {} sum to {}, more than 1", i,
                    1 - weights.self[i]));
}

mixing_matrix lazy_mixing(mixing_matrix weights) {
  for (auto& weight : weights.self)
    weight = (1 + weight) / 2;
  for (auto& row : weights.neighbors)
    for (auto& weight : row)
      weight /= 2;
  return weights;
}

void check_doubly_stochastic(const mixing_matrix& weights) {
  auto rows = weights.self;
  auto columns = weights.self;
  for_each_weight(weights, [&](size_t i, size_t j, double weight) {
    rows[i] += weight;
    columns[j] += weight;
  });
  auto check = [&](const std::vector<double>& sums, const char* description) {
    auto deviation = [](double sum) { return std::abs(sum - 1); };
    auto worst = std::ranges::max_element(sums, {}, deviation);
    if (worst != sums.end() && !(deviation(*worst) <= weight_tolerance))
      throw input_error(fmt::format(
        "the mixing matrix is not doubly stochastic: {} {} sums to {}, not 1",
        description, worst - sums.begin(), *worst));
  };
  check(rows, "row");
  check(columns, "column");
}

void check_symmetric(const mixing_matrix& weights) {
  for_each_weight(weights, [&](size_t i, size_t j, double there) {
    auto back = weight_between(weights, j, i);
    if (!(std::abs(there - back) <= weight_tolerance))
      throw input_error(
        fmt::format("the mixing matrix is not symmetric: node {} gives "
                    "weight {} to node {}, but the reverse weight is {}",
                    i, there, j, back));
  });
}

double spectral_gap(const mixing_matrix& weights) {
  return 1 - contraction_factor(weights);
}

} // namespace caps
