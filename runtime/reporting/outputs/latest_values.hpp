#pragma once

#include <cmath>
#include <cstddef>
#include <limits>
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace caps {

/// Whether a column holds test or validation scores. The mean curve of such a
/// column starts only once every node has a score.
inline bool is_score_column(std::string_view name) {
  return name.starts_with("test_") || name.starts_with("val_");
}

/// The weighted sum and range of some values; empty if `weight` is 0.
struct value_totals {
  double sum = 0;
  double weight = 0;
  double min = std::numeric_limits<double>::infinity();
  double max = -std::numeric_limits<double>::infinity();
};

/// Aggregates a metric that nodes report at different times, for the curves of
/// reports and the viewer. Keeps the latest value of each node, and updates
/// their sum and range in O(log nodes).
class latest_values {
public:
  /// The curve starts once each `awaited` node has a value or has left.
  /// All node indices must be below `nodes`.
  latest_values(size_t nodes, std::set<size_t> awaited)
    : tree_(2 * nodes), awaited_(std::move(awaited)) {}

  /// Replaces a node's value. An empty `value` removes the node from the
  /// totals.
  void set(size_t node, const value_totals& value) {
    awaited_.erase(node);
    auto i = tree_.size() / 2 + node;
    if (std::exchange(tree_.at(i), value).weight == 0 && value.weight == 0)
      return;
    has_changed_ = true;
    for (i /= 2; i > 0; i /= 2) {
      const auto& left = tree_[2 * i];
      const auto& right = tree_[2 * i + 1];
      tree_[i]
        = {left.sum + right.sum, left.weight + right.weight,
           std::fmin(left.min, right.min), std::fmax(left.max, right.max)};
    }
  }

  /// Returns whether the curve has a new point since the previous call.
  bool take_point() {
    return awaited_.empty() && std::exchange(has_changed_, false)
           && totals().weight > 0;
  }

  const value_totals& totals() const { return tree_.at(1); }

  std::span<const value_totals> by_node() const {
    return std::span<const value_totals>{tree_}.last(tree_.size() / 2);
  }

private:
  /// A segment tree. A running sum would not recover from a huge or non-finite
  /// value that is later replaced.
  std::vector<value_totals> tree_;
  std::set<size_t> awaited_;
  bool has_changed_ = false;
};

} // namespace caps
