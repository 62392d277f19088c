#pragma once

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

namespace caps {

/// Maps a node's neighbors in a new membership view (the list of live nodes) to
/// their indices in the previous view, so that a protocol can keep its state
/// per neighbor. Indices refer to `in_neighbors` and `out_neighbors` of the
/// node context, which already reflects the new view.
struct edge_changes {
  /// The previous index of each neighbor; empty if the edge is new, or reset:
  /// its state must start afresh, for example because the neighbor has
  /// rejoined.
  using positions = std::vector<std::optional<size_t>>;

  positions in;
  positions out;

  /// Reorders per-neighbor state for the new view. `fresh(i)` creates the state
  /// of a new or reset edge at index i.
  template <class List, class F>
  static void remap(List& kept, const positions& from, F fresh) {
    List result;
    for (size_t i = 0; i < from.size(); ++i)
      if (from[i])
        result.push_back(std::move(kept[*from[i]]));
      else
        result.push_back(fresh(i));
    kept = std::move(result);
  }

  /// Like `remap`, but copies `fresh` for every new or reset edge.
  template <class T>
  static void remap_or(std::vector<T>& kept, const positions& from,
                       const T& fresh) {
    remap(kept, from, [&](size_t) -> T { return fresh; });
  }
};

} // namespace caps
