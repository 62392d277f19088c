#pragma once

#include <cstdint>
#include <vector>

namespace caps {

/// Returns the number of rows of the 2-D grid with exactly `nodes` cells that
/// is closest to a square.
/// @pre nodes > 0
int64_t near_square_rows(int64_t nodes);

/// Maps node ids to the cells of an n-dimensional grid in row-major order. Used
/// by grid topologies and the Moshpit schedule.
class node_grid {
public:
  /// @param sides nodes along each axis; empty for the 2-D grid closest to a
  ///   square
  /// @throws input_error unless the product of `sides` equals `nodes`
  node_grid(int64_t nodes, std::vector<int64_t> sides);

  /// Number of axes with more than one node.
  int64_t axes() const noexcept {
    return static_cast<int64_t>(strides_.size());
  }

  /// Returns the nodes whose coordinates differ from `node` in exactly one
  /// axis.
  std::vector<int64_t> axis_neighbors(int64_t node) const;

  /// Whether the coordinates of `a` and `b` differ in `axis` only.
  bool on_same_line(int64_t axis, int64_t a, int64_t b) const;

private:
  /// Size and stride of one axis.
  struct stride {
    int64_t side = 1;
    /// Id difference between adjacent nodes along the axis.
    int64_t step = 1;
  };

  /// Returns the first node of the line through `node` along axis `axis`.
  static int64_t first_of(const stride& axis, int64_t node);

  std::vector<stride> strides_;
};

} // namespace caps
