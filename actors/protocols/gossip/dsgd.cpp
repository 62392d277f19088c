#include "actors/protocols/gossip/dsgd.hpp"

#include "actors/protocols/interface/peer_algorithm.hpp"

namespace caps {

namespace {

class dsgd_algorithm final : public peer_algorithm {
public:
  dsgd_algorithm() : peer_algorithm("dsgd") {}

  void options(option_visitor& visitor) override {
    visitor.choice("mix", mix_, {"last", "fresh"},
                   "neighbor parameters to average: the last received, as "
                   "published, or fresh ones from the same step");
  }

  peer_traits traits() const override {
    return {.order = mix_ == "fresh" ? exchange_order::exchange_within_update
                                     : exchange_order::update_then_exchange,
            .modes = all_communication_modes(),
            .same_message_to_all = true,
            .only_averages = true};
  }

  void local_step(peer_node& node) const override {
    node.optimizer_step(node.gradient());
  }

  named_values message(const peer_node& node,
                       const peer_neighbor&) const override {
    return {{"weights", node.weights()}};
  }

  void update(peer_node& node) const override { node.average_weights(); }

private:
  std::string mix_ = "last";
};

} // namespace

std::unique_ptr<protocol_factory> dsgd() {
  return std::make_unique<dsgd_algorithm>();
}

} // namespace caps
