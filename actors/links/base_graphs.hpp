#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace caps {

/// The Base-(k+1) Graph (Takezawa et al., "Beyond exponential graph", NeurIPS
/// 2023): a sequence of graphs with maximum degree k that reaches exact
/// consensus for any number of nodes n, in at most about 2 log_{k+1} n steps.
/// The `base_k` exchange schedule uses one graph per step, and its topology is
/// their union.
class base_graphs {
public:
  struct partner {
    int64_t node = 0;
    /// Mixing weight of this neighbor.
    double share = 0;
  };

  /// @param peers k, the maximum degree
  /// @pre nodes > 0, peers > 0
  base_graphs(int64_t nodes, int64_t peers);

  /// Length of the sequence; 0 for a single node.
  int64_t steps() const noexcept { return static_cast<int64_t>(steps_.size()); }

  /// Returns the neighbors of `node` in graph `step`, by ascending id. Mixing
  /// weights are symmetric.
  const std::vector<partner>& partners(int64_t step, int64_t node) const {
    return steps_[static_cast<size_t>(step)][static_cast<size_t>(node)];
  }

private:
  /// Indexed by step, then node.
  std::vector<std::vector<std::vector<partner>>> steps_;
};

} // namespace caps
