// Decentralized momentum SGD (Yu et al. 2019, algorithm 2).

#include "runtime/scenario/plugin/plugin.hpp"

using namespace caps;

class momentum_gossip final : public peer_algorithm {
public:
  momentum_gossip() : peer_algorithm("momentum_gossip") {}

  void options(option_visitor& visitor) override {
    visitor.real("beta", beta_, between_open(0, 1), "momentum coefficient");
  }

  peer_traits traits() const override {
    return {.message_vectors = 2, .only_averages = true};
  }

  std::vector<state_field> state() const override { return {{"momentum"}}; }

  void local_step(peer_node& node) const override {
    auto momentum = beta_ * node.state()["momentum"] + node.gradient();
    node.state().set("momentum", momentum);
    node.optimizer_step(momentum);
  }

  named_values message(const peer_node& node,
                       const peer_neighbor&) const override {
    return {{"weights", node.weights()},
            {"momentum", node.state()["momentum"]}};
  }

  void update(peer_node& node) const override {
    node.average_weights();
    node.average_state("momentum");
  }

private:
  double beta_ = 0.9;
};

CAPS_PROTOCOL(momentum_gossip, "SGD whose momentum is averaged too")
