#include "actors/protocols/primal_dual/pdmm_sgd.hpp"

#include "actors/protocols/primal_dual/primal_dual_protocol.hpp"
#include "models/consensus/pdmm_sgd.hpp"

namespace caps {

namespace {

class pdmm_sgd_protocol final : public primal_dual_protocol {
public:
  pdmm_sgd_protocol(node_context& node, const pdmm_sgd_options& options,
                    bool averaging)
    : primal_dual_protocol(node, {pdmm_sgd_sign, options.rho > 0}),
      options_(options), averaging_(averaging) {}

private:
  void apply_rule(const at::Tensor& weights, const at::Tensor& gradient,
                  std::span<const dual_edge> edges,
                  const at::Tensor& next) override {
    auto rate = context().optimizer().learning_rate();
    const auto& layout = context().parameters().layout();
    if (averaging_)
      caps::admm_sgd(options_, rate, layout, weights, gradient, edges, next);
    else
      caps::pdmm_sgd(options_, rate, layout, weights, gradient, edges, next);
  }

  pdmm_sgd_options options_;
  bool averaging_;
};

class pdmm_sgd_factory final : public protocol_factory {
public:
  explicit pdmm_sgd_factory(bool averaging) : averaging_(averaging) {}

  void describe(option_visitor& visitor) override {
    visitor.real("mu", options_.mu, positive(),
                 "reference inverse learning rate mu_0 for eta");
    visitor.real("eta", options_.eta, positive(),
                 "weight of the dual variables at learning rate 1/mu");
    visitor.real("rho", options_.rho, non_negative(),
                 "weight of the proximal term toward the neighbors' "
                 "parameters; 0 disables it and halves the message size");
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<pdmm_sgd_protocol>(node, options_, averaging_);
  }

  used_settings uses(const exchange_plan&) const override {
    return {.mixing = false, .buffers = true, .duals = true};
  }

  std::vector<communication_mode> modes() const override {
    return all_communication_modes();
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, options_.rho > 0 ? 2 : 1);
  }

  void check(const node_setting& node) const override {
    require_undirected(node, averaging_ ? "admm_sgd" : "pdmm_sgd");
    caps::check(options_, node.learning_rate);
  }

private:
  bool averaging_;
  pdmm_sgd_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> pdmm_sgd() {
  return std::make_unique<pdmm_sgd_factory>(false);
}

std::unique_ptr<protocol_factory> admm_sgd() {
  return std::make_unique<pdmm_sgd_factory>(true);
}

} // namespace caps
