#include "actors/protocols/primal_dual/c_admm.hpp"

#include "actors/protocols/base/bias_correction.hpp"
#include "models/consensus/c_admm.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/zeros_like.h>

namespace caps {

namespace {

class c_admm_protocol final : public bias_correction {
public:
  c_admm_protocol(node_context& node, const c_admm_options& options)
    : bias_correction(node, exchange_order::update_then_exchange),
      options_(options) {}

  caf::behavior behavior() override {
    return handlers_with_repair<parameters>(
      [this](const parameters& x) { store_parameters(x, received_); });
  }

  bool visit_state(state_visitor& visitor) override {
    bias_correction::visit_state(visitor);
    visit_value(visitor, "received", received_);
    visit_value(visitor, "multiplier", multiplier_);
    return true;
  }

private:
  void begin() override {
    const auto& start = context().parameters().weights().read();
    received_.assign(context().in_neighbors().size(), start);
    multiplier_ = at::zeros_like(start);
  }

  void send_regular(size_t index) override {
    send(index, parameters{{}, context().weights_payload()});
  }

  /// Resets the multiplier, so that the multipliers of the remaining nodes sum
  /// to zero again.
  bool edges_changed(const edge_changes& x) override {
    const auto& own = context().parameters().weights().read();
    edge_changes::remap_or(received_, x.in, own);
    multiplier_ = at::zeros_like(own);
    return true;
  }

  void shift_correction(const at::Tensor& change) override {
    multiplier_.add_(change);
  }

  void apply_rule() override {
    auto& weights = context().parameters().weights();
    record_flows(weights.read(), received_,
                 std::vector(received_.size(), -options_.rho));
    weights.renew([&](const at::Tensor& next) {
      c_admm(options_, weights.read(), context().parameters().gradient().read(),
             active_of(received_), multiplier_, next);
    });
  }

  c_admm_options options_;
  /// Latest parameters of each neighbor.
  std::vector<at::Tensor> received_;
  at::Tensor multiplier_;
};

class c_admm_factory final : public protocol_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.real("rho", options_.rho, positive(),
                 "weight of the consensus constraint");
    visitor.real("mu", options_.mu, positive(),
                 "inverse step size; must be large relative to the curvature "
                 "of the losses");
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<c_admm_protocol>(node, options_);
  }

  used_settings uses(const exchange_plan&) const override {
    return {.mixing = false, .optimizer = false, .buffers = true};
  }

  /// An edge's multiplier terms cancel only if both ends receive every message.
  bool tolerates_drops() const override { return false; }

  /// With stale parameters the multipliers no longer sum to zero.
  std::vector<communication_mode> modes() const override {
    return {communication_mode::sync};
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 1);
  }

  void check(const node_setting& node) const override {
    require_undirected(node, "c_admm");
    caps::check(options_);
    require_every_step(node, "c_admm");
  }

private:
  c_admm_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> c_admm() {
  return std::make_unique<c_admm_factory>();
}

} // namespace caps
