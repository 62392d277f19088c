// PDMM-ISVR (Niwa et al., ICML 2021): implicit stochastic variance reduction
// through per-edge dual variables, in rounds of local steps, whose length the
// `[communication]` schedule sets.
//
// Cost of each message to a neighbor: one parameter-sized vector.
//
// ADMM-ISVR: PDMM-ISVR with a running mean of the duals. The reference
// implementation averages only if the option `piw`, the weight of the duals,
// is 2; this one always does.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/presets/primal_dual_algorithm.hpp"
#include "models/rules/isvr.hpp"

namespace caps {

namespace {

/// Connects the update rules of models/rules/isvr.hpp to
/// `primal_dual_algorithm`, which exchanges the dual variables.
class isvr_algorithm final : public primal_dual_algorithm {
public:
  explicit isvr_algorithm(bool averaging)
    : primal_dual_algorithm(averaging ? "admm_isvr" : "pdmm_isvr", averaging) {
    options_.piw = averaging ? 2 : 1;
  }

  void options(option_visitor& visitor) override {
    visitor.real(
      "piw", options_.piw, positive(),
      "weight p of the dual variables, which pull neighbors toward agreement; "
      "must be below K (E + 1)/E for K steps per round and E neighbors");
    visitor.boolean(
      "use_gcoef", options_.use_gcoef,
      "scale each gradient by K/(K E + K - p E), with the symbols of piw; this "
      "is the published correction for degree = \"own\", under which nodes "
      "with different numbers of neighbors count unequally");
    describe_degree(visitor);
  }

  void validate(const node_setting& node) const override {
    require_exchange_on_all_edges(node, name());
    // Called only because it throws for invalid options.
    isvr_eta(options_of(*node.communication), node.learning_rate,
             node.in_neighbors.size());
  }

  std::optional<objective_traits>
  objective(const node_setting& node) const override {
    // Declares whether a node's degree weights its loss. If the steps per round
    // K equal `piw`, the weight eta of the duals does not depend on the degree.
    return dual_objective(
      uses_own_degree() && !options_.use_gcoef
      && options_.piw
           != static_cast<double>(node.communication->schedule->round()));
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

private:
  double sign(node_id own, node_id other) const override {
    return isvr_sign(own, other);
  }

  void apply_rule(peer_node& node, const dual_step& step) const override {
    caps::pdmm_isvr(options_of(node.context().communication()),
                    node.learning_rate(), step);
  }

  isvr_options options_of(const exchange_plan& communication) const {
    auto result = options_;
    result.steps_per_round = communication.schedule->round();
    result.degree = common_degree(communication);
    return result;
  }

  isvr_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> pdmm_isvr() {
  return std::make_unique<isvr_algorithm>(/*averaging=*/false);
}

std::unique_ptr<protocol_factory> admm_isvr() {
  return std::make_unique<isvr_algorithm>(/*averaging=*/true);
}

} // namespace caps
