// PDMM-SGD, or edge-consensus learning (Niwa et al., KDD 2020). Every step is
// a primal-dual update. Neighbors exchange the dual variables of their edge,
// and also their parameters if the option `rho`, the weight of the proximal
// term, is above 0.
//
// Cost of each message to a neighbor: one parameter-sized vector, or two if
// rho > 0.
//
// ADMM-SGD: PDMM-SGD with a running mean of the duals.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/presets/primal_dual_algorithm.hpp"
#include "models/rules/pdmm_sgd.hpp"

namespace caps {

namespace {

/// Connects the update rules of models/rules/pdmm_sgd.hpp to
/// `primal_dual_algorithm`, which exchanges the dual variables.
class pdmm_sgd_algorithm final : public primal_dual_algorithm {
public:
  explicit pdmm_sgd_algorithm(bool averaging)
    : primal_dual_algorithm(averaging ? "admm_sgd" : "pdmm_sgd", averaging) {}

  void options(option_visitor& visitor) override {
    visitor.real(
      "mu", options_.mu, positive(),
      "inverse of the learning rate for which eta is given; only the ratio "
      "eta / mu matters");
    visitor.real(
      "eta", options_.eta, positive(),
      "weight of the dual variables, which pull neighbors toward "
      "agreement. The update uses s eta / (mu lr E), where s is the "
      "square root of a layer's fan-in and E the number of neighbors");
    visitor.real("rho", options_.rho, non_negative(),
                 "strength of an additional pull toward the neighbors' last "
                 "parameters (the proximal term); 0 disables it and halves the "
                 "size of the messages, which then contain no parameters");
    describe_degree(visitor);
  }

  void validate(const node_setting& node) const override {
    require_exchange_on_all_edges(node, name());
    caps::check(options_, node.learning_rate);
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return dual_objective(uses_own_degree());
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

private:
  double sign(node_id own, node_id other) const override {
    return pdmm_sgd_sign(own, other);
  }

  bool sends_weights() const override { return options_.rho > 0; }

  void apply_rule(peer_node& node, const dual_step& step) const override {
    auto rule = options_;
    rule.degree = common_degree(node.context().communication());
    caps::pdmm_sgd(rule, node.learning_rate(),
                   node.context().parameters().layout(), step);
  }

  pdmm_sgd_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> pdmm_sgd() {
  return std::make_unique<pdmm_sgd_algorithm>(/*averaging=*/false);
}

std::unique_ptr<protocol_factory> admm_sgd() {
  return std::make_unique<pdmm_sgd_algorithm>(/*averaging=*/true);
}

} // namespace caps
