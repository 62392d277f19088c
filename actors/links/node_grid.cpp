// Maps node ids to the cells of an n-dimensional grid in row-major order. Grid
// topologies and the Moshpit schedule use it. Axes of length 1 are left out.

#include "actors/links/node_grid.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cmath>

namespace caps {

int64_t near_square_rows(int64_t nodes) {
  auto rows = static_cast<int64_t>(std::sqrt(static_cast<double>(nodes)));
  while (nodes % rows != 0)
    --rows;
  return rows;
}

node_grid::node_grid(int64_t nodes, std::vector<int64_t> sides) {
  if (sides.empty())
    sides = {near_square_rows(nodes), nodes / near_square_rows(nodes)};
  auto left = nodes;
  for (auto i = sides.size(); i-- > 0;) {
    auto side = sides[i];
    if (side < 1 || left % side != 0)
      left = 0;
    if (left == 0)
      break;
    if (side > 1)
      strides_.insert(strides_.begin(), stride{side, nodes / left});
    left /= side;
  }
  if (left != 1)
    throw input_error(
      fmt::format("grid_shape {} does not match {} nodes: the product "
                  "of its entries must equal the node count",
                  fmt::join(sides, " x "), nodes));
}

int64_t node_grid::first_of(const stride& axis, int64_t node) {
  return node - node / axis.step % axis.side * axis.step;
}

std::vector<int64_t> node_grid::axis_neighbors(int64_t node) const {
  std::vector<int64_t> result;
  for (const auto& axis : strides_) {
    auto other = first_of(axis, node);
    for (int64_t i = 0; i < axis.side; ++i, other += axis.step)
      if (other != node)
        result.push_back(other);
  }
  return result;
}

bool node_grid::on_same_line(int64_t axis, int64_t a, int64_t b) const {
  const auto& along = strides_[static_cast<size_t>(axis)];
  return a != b && first_of(along, a) == first_of(along, b);
}

} // namespace caps
