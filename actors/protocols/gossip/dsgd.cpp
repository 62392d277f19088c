// Decentralized SGD (D-PSGD: Lian et al. 2017, algorithm 1). In each step,
// node i averages its parameters x_i with those of its neighbors, using the
// mixing weights W_ij, and applies its gradient g_i at x_i. The option `mix`
// selects the order. With plain SGD:
//
//     before_step:  x_i = sum_j W_ij x_j - lr g_i          Lian et al.
//     fresh:        x_i = sum_j W_ij (x_j - lr g_j)        adapt, then combine
//     last:         x_i = sum_j W_ij x_j - W_ii lr g_i     Niwa et al.
//
// Except with `fresh`, the x_j travel while the gradient is computed. If a
// neighbor has sent nothing since the last update, `last` uses its previous
// message again. The other two give that neighbor's weight to the node itself.
//
// With a `compressor`, mixing follows CHOCO-SGD; see `replica_codec`.
//
// Cost of each message to a neighbor: one parameter vector, optionally
// compressed.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/presets/peer_algorithm.hpp"

namespace caps {

namespace {

class dsgd_algorithm final : public peer_algorithm {
public:
  dsgd_algorithm() : peer_algorithm("dsgd") {}

  void options(option_visitor& visitor) override {
    visitor.choice(
      "mix", mix_, {"before_step", "fresh", "last"},
      "order of averaging and the local step; before_step: average with the "
      "neighbors, then step (Lian et al.); fresh: step, then wait for the "
      "neighbors' new parameters and average them; last: step, then average "
      "with the last parameters received, which divides the step size by the "
      "degree plus one (Niwa et al.)");
  }

  peer_traits traits() const override {
    return {.order = mix_ == "fresh" ? exchange_order::exchange_within_update
                                     : exchange_order::update_then_exchange,
            .modes = all_communication_modes(),
            .same_message_to_all = true,
            .only_averages = true,
            .fresh_messages_only = mix_ != "last"};
  }

  void local_step(peer_node& node) const override {
    // "fresh" and "last" step first, so the step is part of what is averaged.
    if (mix_ != "before_step")
      node.optimizer_step();
  }

  named_values message(const peer_node& node,
                       const peer_neighbor&) const override {
    return {{"weights", node.weights()}};
  }

  void update(peer_node& node) const override {
    node.average_weights();
    // Stepping after the average keeps the mixing weight from scaling the step.
    // The gradient was computed before the average, as in Lian et al.
    if (mix_ == "before_step")
      node.optimizer_step();
  }

  /// Declares how the graph weights each node's loss in the result, so that
  /// planning can warn of a bias.
  std::optional<objective_traits>
  objective(const node_setting& node) const override {
    if (mix_ != "last")
      return mixing_objective();
    // Each step averages with every neighbor's last message, even an old one,
    // so the fixed point does not depend on the nodes' speeds. A schedule that
    // forms groups, such as random pairs, averages with new messages only.
    return objective_traits{
      .parameters = graph_factor::self_weight,
      .favors_fast_nodes = node.communication->schedule->averages_in_groups()};
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

private:
  std::string mix_ = "before_step";
};

} // namespace

std::unique_ptr<protocol_factory> dsgd() {
  return std::make_unique<dsgd_algorithm>();
}

} // namespace caps
