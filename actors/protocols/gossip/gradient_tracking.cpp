// Gradient tracking (Nedic et al. 2017): each node steps along an estimate of
// the mean gradient of all nodes, its tracker. Every edge must exchange in
// every step.
//
// Cost per node and step: two parameter-sized vectors per neighbor, in one
// message.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/presets/peer_algorithm.hpp"
#include "models/rules/gradient_tracking.hpp"

namespace caps {

namespace {

class gradient_tracking_algorithm final : public peer_algorithm {
public:
  gradient_tracking_algorithm() : peer_algorithm("gradient_tracking") {}

  bool needs_gradients() const override { return true; }

  peer_traits traits() const override {
    auto result = zero_sum_traits("tracker");
    result.message_vectors = 2;
    return result;
  }

  /// Both fields restart from zero when the membership changes. The trackers
  /// then again sum to the gradients of the live nodes.
  std::vector<state_field> state() const override {
    return {{.name = "tracker", .reset_on_view_change = true},
            {.name = "previous_gradient", .reset_on_view_change = true}};
  }

  void local_step(peer_node& node) const override {
    // Add the change of the local gradient to the tracker. The trackers of all
    // nodes then always sum to their current gradients.
    auto& tracker = node.state().buffer("tracker");
    auto previous = node.state().buffer("previous_gradient").writable();
    tracker.renew([&](const at::Tensor& next) {
      track_gradient(tracker.read(), node.gradient(), previous, next);
    });
    // Step along the tracker, which is less biased toward this node's data.
    node.optimizer_step(tracker.read());
  }

  named_values message(const peer_node& node,
                       const peer_neighbor&) const override {
    return {{"weights", node.weights()}, {"tracker", node.state()["tracker"]}};
  }

  void update(peer_node& node) const override {
    // Mixing keeps the sum of the trackers and moves each toward their mean.
    // The recorded flows let `flow_repair` restore that sum after a lost
    // message.
    for (const auto& peer : node.neighbors())
      node.record_flow(peer, "tracker", node.state()["tracker"], peer.weight);
    node.average_weights();
    node.average_state("tracker");
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{.parameters = graph_factor::mixing};
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }
};

} // namespace

std::unique_ptr<protocol_factory> gradient_tracking() {
  return std::make_unique<gradient_tracking_algorithm>();
}

} // namespace caps
