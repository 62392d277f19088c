// The Base-(k+1) exchange schedule, which tells peers with whom to average
// after each step. It cycles through the graphs of `base_graphs`, each of
// maximum degree k. One cycle (a round) reaches exact consensus if no node is
// missing. A `share` is a mixing weight.

#include "actors/links/base_k.hpp"

#include "actors/links/base_graphs.hpp"
#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// Uses the graphs of `base_graphs` in turn, one per step.
class base_schedule final : public exchange_schedule {
public:
  explicit base_schedule(base_graphs graphs) : graphs_(std::move(graphs)) {}

  bool due(int64_t step, node_id from, node_id to) const override {
    return share(step, from, to) > 0;
  }

  int64_t round() const override {
    return std::max<int64_t>(1, graphs_.steps());
  }

  bool averages_in_groups() const override { return true; }

  std::optional<double> share(int64_t step, node_id from,
                              node_id to) const override {
    if (graphs_.steps() == 0)
      return 0;
    const auto& all = graphs_.partners(step % graphs_.steps(), to);
    auto found = std::ranges::find(all, from, &base_graphs::partner::node);
    return found == all.end() ? 0 : found->share;
  }

private:
  base_graphs graphs_;
};

class base_factory final : public exchange_schedule_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer("max_degree", max_degree_, {.min = 1, .max = 1'000'000},
                    "k, the maximum number of neighbors per node and step, as "
                    "in the base_k topology");
  }

  std::shared_ptr<const exchange_schedule>
  make(const exchange_graph& graph) const override {
    auto nodes = static_cast<int64_t>(graph.out.size());
    base_graphs graphs{nodes, max_degree_};
    for (int64_t step = 0; step < graphs.steps(); ++step)
      for (int64_t i = 0; i < nodes; ++i)
        for (const auto& to : graphs.partners(step, i))
          if (!std::ranges::binary_search(graph.out[static_cast<size_t>(i)],
                                          to.node))
            throw input_error(fmt::format(
              "base_k needs the edge from {} to {}; use topology.kind = "
              "\"base_k\" with the same max_degree",
              i, to.node));
    return std::make_shared<base_schedule>(std::move(graphs));
  }

private:
  int64_t max_degree_ = 1;
};

} // namespace

std::unique_ptr<exchange_schedule_factory> base_k() {
  return std::make_unique<base_factory>();
}

} // namespace caps
