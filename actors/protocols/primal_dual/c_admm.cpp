// Linearized decentralized consensus ADMM (C-ADMM: Ling et al. 2015). Each
// node sends its parameters, and accumulates its differences to its neighbors
// in one Lagrange multiplier. The multipliers of all nodes must sum to zero.
// The update needs the neighbors' parameters from the same step, so every edge
// must exchange in every step.
//
// Cost per node and step: one parameter vector per neighbor.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/presets/peer_algorithm.hpp"
#include "models/rules/c_admm.hpp"

namespace caps {

namespace {

class c_admm_algorithm final : public peer_algorithm {
public:
  c_admm_algorithm() : peer_algorithm("c_admm") {}

  void options(option_visitor& visitor) override {
    visitor.real("rho", options_.rho, positive(),
                 "penalty on the difference between the parameters of "
                 "neighbors; a larger value pulls them together more strongly");
    visitor.real(
      "mu", options_.mu, positive(),
      "inverse step size of the update, which replaces the optimizer; must be "
      "large relative to the curvature of the losses");
  }

  peer_traits traits() const override {
    auto result = zero_sum_traits("multiplier");
    result.order = exchange_order::update_then_exchange;
    result.uses_mixing = false;
    result.uses_optimizer = false;
    return result;
  }

  /// The multipliers restart from zero when the membership changes, so that
  /// those of the live nodes again sum to zero.
  std::vector<state_field> state() const override {
    return {{.name = "multiplier", .reset_on_view_change = true}};
  }

  named_values message(const peer_node& node,
                       const peer_neighbor&) const override {
    return {{"weights", node.weights()}};
  }

  void update(peer_node& node) const override {
    // Both ends of an edge change their multipliers by opposite amounts. Record
    // this end's, so that `flow_repair` can make up for a lost message.
    for (const auto& peer : node.neighbors())
      node.record_flow(peer, "weights", node.weights(), -options_.rho);
    // Update the multiplier and then the parameters, in one pass.
    auto multiplier = node.state().buffer("multiplier").writable();
    node.weights_buffer().renew([&](const at::Tensor& next) {
      caps::c_admm(options_, node.weights(), node.gradient(),
                   node.received("weights"), multiplier, next);
    });
  }

  void validate(const node_setting&) const override { caps::check(options_); }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{};
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

private:
  c_admm_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> c_admm() {
  return std::make_unique<c_admm_algorithm>();
}

} // namespace caps
