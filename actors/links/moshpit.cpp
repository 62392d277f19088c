// The Moshpit exchange schedule (Ryabinin et al., "Moshpit SGD", NeurIPS 2021).
// The nodes form a grid with d axes. After step k, each averages with the nodes
// on its line along axis k mod d. A round of d steps reaches exact consensus if
// no node is missing.

#include "actors/links/moshpit.hpp"

#include "actors/links/node_grid.hpp"
#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

class moshpit_schedule final : public exchange_schedule {
public:
  explicit moshpit_schedule(node_grid grid) : grid_(std::move(grid)) {}

  bool due(int64_t step, node_id from, node_id to) const override {
    return grid_.axes() > 0
           && grid_.on_same_line(step % grid_.axes(), from, to);
  }

  int64_t round() const override { return std::max<int64_t>(1, grid_.axes()); }

  bool averages_in_groups() const override { return true; }

private:
  node_grid grid_;
};

class moshpit_factory final : public exchange_schedule_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integers(
      "grid_shape", grid_shape_, at_least(1),
      "number of nodes along each axis of the grid, as in the hamming "
      "topology. If empty, the 2-D grid closest to a square is used");
  }

  std::shared_ptr<const exchange_schedule>
  make(const exchange_graph& graph) const override {
    auto nodes = static_cast<int64_t>(graph.out.size());
    node_grid grid{nodes, grid_shape_};
    for (int64_t i = 0; i < nodes; ++i)
      for (auto j : grid.axis_neighbors(i))
        if (!std::ranges::binary_search(graph.out[static_cast<size_t>(i)], j))
          throw input_error(fmt::format(
            "moshpit needs the edge from {} to {}; use topology.kind = "
            "\"hamming\" with the same grid_shape",
            i, j));
    return std::make_shared<moshpit_schedule>(std::move(grid));
  }

private:
  std::vector<int64_t> grid_shape_;
};

} // namespace

std::unique_ptr<exchange_schedule_factory> moshpit() {
  return std::make_unique<moshpit_factory>();
}

} // namespace caps
