// The Base-(k+1) Graph (Takezawa et al., "Beyond exponential graph", NeurIPS
// 2023): a sequence of graphs with maximum degree k that reaches exact
// consensus for any number of nodes n, in at most about 2 log_{k+1} n steps.

#include "actors/links/base_graphs.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace caps {

namespace {

/// An undirected edge and its mixing weight.
struct base_graph_edge {
  int64_t a, b;
  double share;
};

/// One edge list per step.
using edge_steps = std::vector<std::vector<base_graph_edge>>;

/// Merges the steps of `more` into `to`, starting at step `after`.
void add(edge_steps& to, size_t after, edge_steps more) {
  to.resize(std::max(to.size(), after + more.size()));
  for (size_t i = 0; i < more.size(); ++i)
    to[after + i].insert(to[after + i].end(), more[i].begin(), more[i].end());
}

/// A range of node ids, `stride` apart.
struct strided_nodes {
  int64_t first = 0;
  int64_t count = 0;
  int64_t stride = 1;

  int64_t operator[](int64_t i) const { return first + i * stride; }

  strided_nodes part(int64_t from, int64_t length) const {
    return {(*this)[from], length, stride};
  }
};

/// Constructs the edges of each step of `base_graphs`.
class base_graph_builder {
public:
  explicit base_graph_builder(int64_t peers) : base_(peers + 1) {}

  /// Returns the steps that bring `nodes` to exact consensus. Tries two
  /// constructions and returns the shorter: `uneven` on all nodes, and `uneven`
  /// within groups of equal size followed by averaging across the groups.
  edge_steps all(const strided_nodes& nodes) {
    auto result = uneven(nodes);
    // The number of groups must fit a grid whose sides are at most k + 1. So
    // `even` is the product of the node count's prime factors up to that size.
    int64_t even = 1;
    for (auto rest = nodes.count; auto factor = smallest_factor(rest);
         rest /= *factor)
      even *= *factor;
    if (even == 1 || even == nodes.count)
      return result;
    // Average within `even` groups of equal size, then across the groups.
    auto size = nodes.count / even;
    edge_steps other;
    for (int64_t i = 0; i < even; ++i)
      add(other, 0, uneven(nodes.part(i * size, size)));
    auto after = other.size();
    for (int64_t j = 0; j < size; ++j)
      add(other, after, grid_steps({nodes[j], even, size * nodes.stride}));
    return other.size() < result.size() ? other : result;
  }

private:
  using factors = std::optional<std::vector<int64_t>>;

  std::optional<int64_t> smallest_factor(int64_t n) const {
    for (int64_t factor = 2; factor <= std::min(base_, n); ++factor)
      if (n % factor == 0)
        return factor;
    return std::nullopt;
  }

  /// Returns the shortest factorization of n into factors of at most k + 1, if
  /// any.
  const factors& factors_of(int64_t n) {
    if (auto found = factors_.find(n); found != factors_.end())
      return found->second;
    factors result;
    if (n == 1)
      result.emplace();
    for (auto factor = std::min(base_, n); factor > 1; --factor) {
      if (n % factor != 0)
        continue;
      const auto& rest = factors_of(n / factor);
      if (rest && (!result || rest->size() + 1 < result->size())) {
        result = rest;
        result->push_back(factor);
      }
    }
    return factors_[n] = std::move(result);
  }

  /// Arranges the nodes in a grid and averages along each axis in turn, which
  /// gives every node the mean of all. A side has at most k + 1 nodes, so each
  /// node has at most k neighbors in a step.
  /// @pre `factors_of(nodes.count)` is set
  edge_steps grid_steps(const strided_nodes& nodes) {
    edge_steps result;
    int64_t step = 1;
    for (auto side : *factors_of(nodes.count)) {
      auto& edges = result.emplace_back();
      for (int64_t i = 0; i < nodes.count; ++i)
        for (auto j = i + step; j / (step * side) == i / (step * side);
             j += step)
          edges.push_back({nodes[i], nodes[j], 1 / static_cast<double>(side)});
      step *= side;
    }
    return result;
  }

  /// Returns steps that bring any number of nodes to exact consensus, even if
  /// the number fits no grid.
  ///
  /// Each nonzero digit d of the count in base k + 1 stands for one grid of d
  /// hypercubes, where a hypercube has a power of k + 1 nodes. Each grid first
  /// averages internally. Then each grid in turn mixes with the nodes of all
  /// later grids, so that the mean of each of its hypercubes is the global
  /// mean, and averages within the hypercubes.
  edge_steps uneven(const strided_nodes& nodes) {
    if (factors_of(nodes.count))
      return grid_steps(nodes);
    struct part {
      strided_nodes nodes;
      /// Nodes per hypercube.
      int64_t cube;
    };
    // Split by digits: with k = 1, 7 nodes become grids of 4, 2 and 1.
    std::vector<part> parts;
    int64_t cube = 1;
    while (cube * base_ <= nodes.count)
      cube *= base_;
    for (int64_t first = 0; first < nodes.count; cube /= base_) {
      auto count = (nodes.count - first) / cube * cube;
      if (count > 0)
        parts.push_back({nodes.part(first, count), cube});
      first += count;
    }
    // First, all grids average internally, in parallel.
    edge_steps result;
    for (const auto& grid : parts)
      add(result, 0, grid_steps(grid.nodes));
    auto after = result.size();
    // Then each grid exchanges with the nodes of all later grids, and averages
    // again.
    auto left = nodes.count;
    for (const auto& grid : parts) {
      auto behind = left - grid.nodes.count;
      if (behind == 0)
        break;
      auto share = static_cast<double>(grid.cube) / static_cast<double>(left);
      std::vector<base_graph_edge> cross_edges;
      for (int64_t i = 0; i < behind; ++i)
        for (int64_t c = 0; c < grid.nodes.count; c += grid.cube)
          cross_edges.push_back(
            {grid.nodes[c + i], grid.nodes[grid.nodes.count + i], share});
      add(result, after++, {std::move(cross_edges)});
      for (int64_t c = 0; c < grid.nodes.count; c += grid.cube)
        add(result, after, grid_steps(grid.nodes.part(c, grid.cube)));
      left = behind;
    }
    return result;
  }

  int64_t base_;
  std::map<int64_t, factors> factors_;
};

} // namespace

base_graphs::base_graphs(int64_t nodes, int64_t peers) {
  for (const auto& edges : base_graph_builder{peers}.all({0, nodes})) {
    auto& step = steps_.emplace_back(static_cast<size_t>(nodes));
    for (const auto& [a, b, share] : edges) {
      step[static_cast<size_t>(a)].push_back({b, share});
      step[static_cast<size_t>(b)].push_back({a, share});
    }
    for (auto& neighbors : step)
      std::ranges::sort(neighbors, {}, &partner::node);
  }
}

} // namespace caps
