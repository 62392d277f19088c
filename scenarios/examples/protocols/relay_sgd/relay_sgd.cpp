// RelaySGD (Vogels et al. 2021, algorithm 1). Each node relays sums of models
// along a tree, with counters of how many models each sum contains.

#include "runtime/scenario/plugin/plugin.hpp"

using namespace caps;

class relay_sgd final : public peer_algorithm {
public:
  relay_sgd() : peer_algorithm("relay_sgd") {}

  peer_traits traits() const override {
    return {.needs_tree = true, .needs_every_step = true, .uses_mixing = false};
  }

  // The sum and counter that each neighbor sent in the previous step.
  std::vector<state_field> state() const override {
    return {{.name = "sum", .per_neighbor = true},
            {.name = "count", .start = initial::scalar, .per_neighbor = true}};
  }

  void local_step(peer_node& node) const override {
    node.optimizer_step(node.gradient());
  }

  named_values message(const peer_node& node,
                       const peer_neighbor& to) const override {
    auto sum = node.weights();
    double count = 1;
    for (const auto& k : node.neighbors())
      if (k.id != to.id) {
        sum = sum + k.state["sum"];
        count += k.state.scalar("count");
      }
    return {{"sum", sum}, {"count", count}};
  }

  void update(peer_node& node) const override {
    auto sum = node.weights();
    double count = 1;
    for (auto& j : node.neighbors()) {
      j.state.set("sum", j.message["sum"]);
      j.state.set("count", j.message.scalar("count"));
      sum = sum + j.state["sum"];
      count += j.state.scalar("count");
    }
    node.set_weights(sum / count);
  }
};

CAPS_PROTOCOL(relay_sgd, "SGD with sums of models relayed along a tree")
