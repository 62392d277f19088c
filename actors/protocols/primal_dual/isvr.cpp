#include "actors/protocols/primal_dual/isvr.hpp"

#include "actors/protocols/primal_dual/primal_dual_protocol.hpp"
#include "models/consensus/isvr.hpp"

namespace caps {

namespace {

class isvr_protocol final : public primal_dual_protocol {
public:
  isvr_protocol(node_context& node, const isvr_options& options, bool averaging)
    : primal_dual_protocol(node, {isvr_sign, false}), options_(options),
      averaging_(averaging) {}

private:
  void apply_rule(const at::Tensor& weights, const at::Tensor& gradient,
                  std::span<const dual_edge> edges,
                  const at::Tensor& next) override {
    auto rate = context().optimizer().learning_rate();
    if (averaging_)
      caps::admm_isvr(options_, rate, weights, gradient, edges, next);
    else
      caps::pdmm_isvr(options_, rate, weights, gradient, edges, next);
  }

  isvr_options options_;
  bool averaging_;
};

class isvr_factory final : public protocol_factory {
public:
  explicit isvr_factory(bool averaging) : averaging_(averaging) {
    options_.piw = averaging ? 2 : 1;
  }

  void describe(option_visitor& visitor) override {
    visitor.real("piw", options_.piw, positive(),
                 "weight p of the dual variables; must be below K (E + 1)/E "
                 "for K steps per round and E neighbors");
    visitor.boolean("use_gcoef", options_.use_gcoef,
                    "scale gradients so that nodes of different degree "
                    "converge to the minimizer of the total loss");
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<isvr_protocol>(
      node, options_of(node.communication()), averaging_);
  }

  used_settings uses(const exchange_plan&) const override {
    return {.mixing = false, .buffers = true, .duals = true};
  }

  std::vector<communication_mode> modes() const override {
    return all_communication_modes();
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 1);
  }

  void check(const node_setting& node) const override {
    require_undirected(node, averaging_ ? "admm_isvr" : "pdmm_isvr");
    isvr_eta(options_of(*node.communication), node.learning_rate,
             node.in_neighbors.size());
  }

private:
  isvr_options options_of(const exchange_plan& communication) const {
    auto result = options_;
    result.steps_per_round = communication.schedule->round();
    return result;
  }

  bool averaging_;
  isvr_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> pdmm_isvr() {
  return std::make_unique<isvr_factory>(false);
}

std::unique_ptr<protocol_factory> admm_isvr() {
  return std::make_unique<isvr_factory>(true);
}

} // namespace caps
