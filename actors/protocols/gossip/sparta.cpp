// SPARTA (Beton et al., "Improving the efficiency of distributed training
// using sparse parameter averaging", 2025). After each local step, all nodes
// average the same small random subset of the parameters with their neighbors
// in the topology. The subset is redrawn every step from a shared seed. The
// other parameters stay local, yet the models remain close.
//
// Cost per node and step: the configured fraction of a parameter vector per
// neighbor. Indices are not sent.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/groups/neighbors/mixing.hpp"
#include "actors/protocols/groups/neighbors/neighbor_group.hpp"
#include "actors/protocols/presets/role_protocol.hpp"
#include "models/compression/selection.hpp"

#include <ATen/ops/empty_like.h>

#include <fmt/format.h>

#include <set>

namespace caps {

namespace {

struct sparta_message {
  /// The parameters at the K indices of the sender's step, [K]. The receiver
  /// derives these from a shared seed.
  at::Tensor weights;
};
CAPS_MESSAGE(sparta_message, weights)

struct sparta_protocol : neighbor_protocol {
  /// `aggregates` lets `protocol.aggregation` replace the mean.
  sparta_protocol() : neighbor_protocol("sparta", {.aggregates = true}) {}

  void options(option_visitor& visitor) override {
    visitor.real("ratio", ratio, {.min = 0, .max = 1, .min_open = true},
                 "fraction of the parameters that neighbors exchange and "
                 "average in each step; all nodes draw the same random subset, "
                 "and a new one in every step");
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, ratio);
  }

  timing_traits timing() const override { return {.selected_fraction = ratio}; }

  /// If the run simulates the traffic of a larger model, the subset grows with
  /// it.
  std::vector<field_size> field_sizes() const override {
    return {field_size::proportional(field_name(&sparta_message::weights))};
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return mixing_objective();
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

  double ratio = 0.005;
};

class sparta_peer final : public role {
public:
  sparta_peer(node_context& context, const sparta_protocol& method)
    : role(context, method.name()),
      count_(count_for_ratio(method.ratio, weights().numel())),
      aggregation_(method.group_options().aggregation),
      neighbors_(*this,
                 {.fields = {{field_like(&sparta_message::weights,
                                         weights().slice(0, 0, count_))}},
                  .aggregation = aggregation_}) {
    declare<&sparta_peer::exchange, &sparta_peer::average>();
  }

  void start() override { train(1, &sparta_peer::exchange); }

private:
  /// Returns the indices that are averaged in step `number`.
  at::Tensor elements_of(int64_t number) const {
    return random_index_tensor(
      node().shared_seed(fmt::format("elements of step {}", number)), count_,
      weights().numel(), weights().device());
  }

  void exchange() {
    // All nodes derive the same indices from the step, so only values are sent.
    auto subset = weights().index_select(0, elements_of(step()));
    neighbors_.exchange(sparta_message{subset}, &sparta_peer::average);
  }

  /// A late message is averaged at the indices of the step it was sent in.
  void average(const gathered<sparta_message>& exchanged) {
    std::set<int64_t> steps;
    for (const auto& arrival : exchanged.received)
      steps.insert(arrival.step);
    for (auto number : steps) {
      std::vector<at::Tensor> received(node().in_neighbors().size());
      std::vector<bool> fresh(received.size());
      for (const auto& arrival : exchanged.received) {
        if (arrival.step != number)
          continue;
        received[neighbors_.index_of(arrival.from)] = arrival->weights;
        fresh[neighbors_.index_of(arrival.from)] = true;
      }
      // Average only that step's subset, and leave the other parameters alone.
      auto elements = elements_of(number);
      auto own = weights().index_select(0, elements);
      auto mean = at::empty_like(own);
      average_received(node(), number, own, received, fresh, mean,
                       aggregation_);
      node().parameters().weights().writable().index_copy_(0, elements, mean);
    }
    train(1, &sparta_peer::exchange);
  }

  /// Elements averaged per step.
  int64_t count_;
  aggregation_rule aggregation_;
  neighbor_group neighbors_;
};

} // namespace

std::unique_ptr<protocol_factory> sparta() {
  return make_protocol<sparta_protocol, sparta_peer>();
}

} // namespace caps
