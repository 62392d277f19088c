#include "actors/protocols/gossip/d_squared.hpp"

#include "actors/protocols/base/bias_correction.hpp"
#include "models/consensus/averaging.hpp"
#include "models/consensus/d_squared.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/empty_like.h>

namespace caps {

namespace {

class d_squared_protocol final : public bias_correction {
public:
  /// @param kept laziness: the protocol mixes with kept I + (1 - kept) W
  d_squared_protocol(node_context& node, double kept)
    : bias_correction(node, exchange_order::exchange_within_update),
      kept_(kept) {}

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

  /// Computes the half step that is then averaged.
  void prepare() override {
    auto& weights = context().parameters().weights();
    context().optimizer().step(
      weights.read(), context().parameters().gradient().read(), local_);
    weights.renew([&](const at::Tensor& half) {
      caps::d_squared(weights.read(), local_, memory_, half);
    });
  }

  void send_regular(size_t index) override {
    send(index, parameters{{}, context().weights_payload()});
  }

  /// Resets the correction, which is valid only for the old neighbors. The next
  /// step is uncorrected, like the first.
  bool edges_changed(const edge_changes& x) override {
    const auto& own = context().parameters().weights().read();
    edge_changes::remap_or(received_, x.in, own);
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
  /// Latest half step of each neighbor.
  std::vector<at::Tensor> received_;
  /// Local update of the previous step.
  at::Tensor memory_;
  at::Tensor local_;
};

class d_squared_factory : public protocol_factory {
public:
  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<d_squared_protocol>(node, 0);
  }

  used_settings uses(const exchange_plan&) const override {
    return {.buffers = true};
  }

  /// The error from a dropped message recurs in every later update.
  bool tolerates_drops() const override { return false; }

  /// The correction term needs the neighbors' parameters of the same step.
  std::vector<communication_mode> modes() const override {
    return {communication_mode::sync};
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 1);
  }

  void check(const node_setting& node) const override {
    require_undirected(node, name());
    require_every_step(node, name());
    // All nodes share the mixing matrix, so check it once.
    if (node.id == 0 && node.mixing != nullptr)
      check_mixing(*node.mixing);
  }

private:
  virtual std::string_view name() const { return "d_squared"; }

  virtual void check_mixing(const mixing_matrix& weights) const {
    check_d_squared(weights);
  }
};

class exact_diffusion_factory final : public d_squared_factory {
public:
  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<d_squared_protocol>(node, 0.5);
  }

private:
  std::string_view name() const override { return "exact_diffusion"; }

  void check_mixing(const mixing_matrix& weights) const override {
    check_doubly_stochastic(weights);
    check_symmetric(weights);
  }
};

} // namespace

std::unique_ptr<protocol_factory> d_squared() {
  return std::make_unique<d_squared_factory>();
}

std::unique_ptr<protocol_factory> exact_diffusion() {
  return std::make_unique<exact_diffusion_factory>();
}

} // namespace caps
