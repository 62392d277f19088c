#pragma once

#include "runtime/scenario/topology/graph.hpp"

#include <algorithm>
#include <cstddef>

namespace caps {

/// Minimum and maximum out-degree of a graph.
struct degree_range {
  size_t min = 0;
  size_t max = 0;
};

/// @pre the graph has nodes
inline degree_range degrees_of(const graph& topology) {
  auto [low, high] = std::ranges::minmax(
    topology.out, {}, [](const auto& xs) { return xs.size(); });
  return {low.size(), high.size()};
}

} // namespace caps
