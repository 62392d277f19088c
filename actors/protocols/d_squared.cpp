#include "actors/protocols/d_squared.hpp"

#include "actors/protocols/bias_correction.hpp"
#include "models/consensus/averaging.hpp"
#include "models/consensus/d_squared.hpp"
#include "models/state_values.hpp"

#include <ATen/ops/empty_like.h>

namespace caps {

namespace {

class d_squared_protocol final : public bias_correction {
public:
  /// @param kept share of its own that a node keeps before it averages the rest
  d_squared_protocol(node_context& node, double kept)
    : bias_correction(node, swap_order::swap_within_update), kept_(kept) {}

  caf::behavior behavior() override {
    return handlers_with_repair<parameters>(
      [this](const parameters& x) { store_parameters(x, received_); });
  }

  bool visit_state(state_visitor& visitor) override {
    bias_correction::visit_state(visitor);
    visit_value(visitor, "received", received_);
    visit_value(visitor, "memory", memory_);
    visit_value(visitor, "local", local_);
    return true;
  }

private:
  void begin() override {
    const auto& start = context().parameters().weights().read();
    received_.assign(mixing().size(), start);
    memory_ = start.clone();
    local_ = at::empty_like(start);
  }

  /// Makes the half step that is averaged.
  void prepare() override {
    auto& weights = context().parameters().weights();
    context().optimizer().step(
      weights.read(), context().parameters().gradient().read(), local_);
    weights.renew([&](const at::Tensor& half) {
      caps::d_squared(weights.read(), local_, memory_, half);
    });
  }

  void send_regular(size_t index) override {
    send(index, parameters{{}, context().lend_weights()});
  }

  /// The difference that the last step took out was one among the neighbours
  /// of that step: the next one is a plain step again, as the first.
  bool edges_changed(const edge_changes& x) override {
    const auto& own = context().parameters().weights().read();
    edge_changes::carry_or(received_, x.in, own);
    memory_ = own.clone();
    return true;
  }

  /// The correction is the parameters minus `memory_`.
  void shift_correction(const at::Tensor& change) override {
    memory_.sub_(change);
  }

  void apply_rule() override {
    auto& weights = context().parameters().weights();
    auto shares = mixing();
    for (auto& x : shares)
      x *= 1 - kept_;
    record_flows(weights.read(), received_, shares);
    weights.renew([&](const at::Tensor& next) {
      average(weights.read(), kept_ + (1 - kept_) * active_self_weight(),
              active_of(received_), active_of(shares), next);
    });
  }

  double kept_;
  /// What each neighbour sent last.
  std::vector<at::Tensor> received_;
  /// The local update of the step before.
  at::Tensor memory_;
  at::Tensor local_;
};

class d_squared_recipe : public protocol_recipe {
public:
  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<d_squared_protocol>(node, 0);
  }

  used_settings uses(const swap_plan&) const override {
    return {.buffers = true};
  }

  /// What one update misses, every later one repeats.
  bool bears_loss() const override { return false; }

  /// The correction term needs the neighbors' parameters of the same step.
  std::vector<communication_mode> modes() const override {
    return {communication_mode::sync};
  }

  round_cost cost(const node_setting& node) const override {
    return swap_cost(node, 1);
  }

  void check(const node_setting& node) const override {
    require_undirected(node, name());
    require_every_step(node, name());
    // The weights are the same for all nodes; one look is enough.
    if (node.id == 0 && node.mixing != nullptr)
      check_weights_of_all(*node.mixing);
  }

private:
  virtual std::string_view name() const { return "d_squared"; }

  virtual void check_weights_of_all(const mixing_matrix& weights) const {
    check_d_squared(weights);
  }
};

class exact_diffusion_recipe final : public d_squared_recipe {
public:
  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<d_squared_protocol>(node, 0.5);
  }

private:
  std::string_view name() const override { return "exact_diffusion"; }

  void check_weights_of_all(const mixing_matrix& weights) const override {
    check_doubly_stochastic(weights);
    check_symmetric(weights);
  }
};

} // namespace

std::unique_ptr<protocol_recipe> d_squared() {
  return std::make_unique<d_squared_recipe>();
}

std::unique_ptr<protocol_recipe> exact_diffusion() {
  return std::make_unique<exact_diffusion_recipe>();
}

} // namespace caps
