#include "actors/protocols/gossip/sparta.hpp"

#include "actors/protocols/groups/neighbors/mixing.hpp"
#include "actors/protocols/groups/neighbors/neighbor_group.hpp"
#include "actors/protocols/groups/neighbors/neighbor_settings.hpp"
#include "models/compression/selection.hpp"
#include "models/compression/sparse_indexing.hpp"

#include <ATen/ops/empty_like.h>

#include <fmt/format.h>

#include <set>

namespace caps {

namespace {

class sparta_peer final : public role {
public:
  sparta_peer(node_context& context, double ratio,
              const aggregation_rule& aggregation)
    : role(context, "sparta"),
      count_(count_for_ratio(ratio, weights().numel())),
      aggregation_(aggregation),
      neighbors_(
        *this,
        {.fields = {{field_like("weights", weights().slice(0, 0, count_))}},
         .aggregation = aggregation}) {
    on("exchange", &sparta_peer::exchange);
    on("average", &sparta_peer::average);
  }

  void start() override { train(1, "exchange"); }

private:
  /// Returns the indices that are averaged in step `number`.
  at::Tensor elements_of(int64_t number) const {
    return random_index_tensor(
      node().shared_seed(fmt::format("elements of step {}", number)), count_,
      weights().numel(), weights().device());
  }

  void exchange() {
    auto subset = gather_elements(weights(), elements_of(step()));
    neighbors_.exchange({{"weights", subset}}, "average");
  }

  /// A late message is averaged at the indices of the step it was sent in.
  void average(const event& exchanged) {
    std::set<int64_t> steps;
    for (const auto& arrival : exchanged.received)
      steps.insert(arrival.step);
    for (auto number : steps) {
      std::vector<at::Tensor> received(node().in_neighbors().size());
      std::vector<bool> fresh(received.size());
      for (const auto& arrival : exchanged.received) {
        if (arrival.step != number)
          continue;
        received[neighbors_.index_of(arrival.from)] = arrival["weights"];
        fresh[neighbors_.index_of(arrival.from)] = true;
      }
      auto elements = elements_of(number);
      auto own = gather_elements(weights(), elements);
      auto mean = at::empty_like(own);
      average_received(node(), number, own, received, fresh, mean,
                       aggregation_);
      scatter_elements(mean, elements,
                       node().parameters().weights().writable());
    }
    train(1, "exchange");
  }

  /// Elements averaged per step.
  int64_t count_;
  aggregation_rule aggregation_;
  neighbor_group neighbors_;
};

class sparta_factory final : public protocol_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.real("ratio", ratio_, {.min = 0, .max = 1, .min_open = true},
                 "fraction of the parameters averaged in each step");
    aggregation_.describe(visitor);
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<sparta_peer>(node, ratio_, aggregation_);
  }

  used_settings uses(const exchange_plan& communication) const override {
    return {.mixing = !communication.schedule->averages_in_groups()
                      && !aggregation_.is_order_statistic(),
            .buffers = true};
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, ratio_);
  }

  std::vector<field_size> field_sizes() const override {
    return {field_size::proportional("weights")};
  }

  void check(const node_setting& node) const override {
    check_aggregation(aggregation_, node);
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return mixing_objective();
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }

private:
  double ratio_ = 0.005;
  aggregation_rule aggregation_;
};

} // namespace

std::unique_ptr<protocol_factory> sparta() {
  return std::make_unique<sparta_factory>();
}

} // namespace caps
