#include "actors/protocols/gossip/gossip.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/base/peer_protocol.hpp"
#include "models/rules/gossip.hpp"

namespace caps {

namespace {

/// Averages parameters and buffers with each neighbor in turn. It is not a
/// `peer_algorithm` because each neighbor gets different buffers.
class gossip_protocol final : public peer_protocol {
public:
  explicit gossip_protocol(node_context& node)
    : peer_protocol(
        node, exchange_order::update_then_exchange,
        {{.name = "received", .start = initial::weights, .per_neighbor = true},
         {.name = "sent", .start = initial::weights, .per_neighbor = true},
         {.name = "sent_buffers",
          .start = initial::buffers,
          .per_neighbor = true}}) {}

  caf::behavior behavior() override {
    return handlers_for<parameters>([this](const parameters& x) {
      auto weights = context().accept(x.stamp, x.weights);
      if (weights.defined())
        declared().of_neighbor(x.stamp.source).set("received", weights);
    });
  }

private:
  state_table& edge(size_t index) {
    return declared().of_neighbor(context().in_neighbors()[index].id);
  }

  void send_to(size_t index) override {
    send(index, parameters{{}, to_payload(edge(index)["sent"])});
  }

  bool edges_changed(const edge_changes&) override { return true; }

  void update() override {
    auto& weights = context().parameters().weights();
    weights.renew([&](const at::Tensor& next) {
      context().optimizer().step(
        weights.read(), context().parameters().gradient().read(), next);
      mix(next, declared().of_in_neighbors("received"), "sent", next);
    });
  }

  tensor_payload buffers_for(size_t index) override {
    return to_payload(edge(index)["sent_buffers"]);
  }

  void average_buffers(const at::Tensor& own,
                       const received_buffers& neighbor_buffers,
                       const at::Tensor& next) override {
    mix(own, neighbor_buffers.last, "sent_buffers", next);
  }

  /// Stores the result of averaging with each neighbor in its state `sent`.
  void mix(const at::Tensor& own, const std::vector<at::Tensor>& received,
           std::string_view sent, const at::Tensor& next) {
    std::vector<at::Tensor> targets;
    for (size_t i = 0; i < received.size(); ++i)
      targets.push_back(edge(i).buffer(sent).target());
    gossip(own, active_of(received), active_of(targets), next);
    for (size_t i = 0; i < targets.size(); ++i) {
      if (!is_active(i))
        targets[i].copy_(next);
      edge(i).buffer(sent).commit(std::move(targets[i]));
    }
  }
};

class gossip_factory final : public protocol_factory {
public:
  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<gossip_protocol>(node);
  }

  used_settings uses(const exchange_plan&) const override {
    return {.mixing = false, .buffers = true};
  }

  std::vector<communication_mode> modes() const override {
    return all_communication_modes();
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 1);
  }

  memory_cost memory(const node_setting& node) const override {
    // Each neighbor has its own message, and keeps the previous one.
    auto degree = static_cast<double>(node.in_neighbors.size());
    return {2 + 2 * degree, 3 + 3 * degree};
  }

  void check(const node_setting& node) const override {
    require_undirected(node, "gossip_sgd");
  }
};

} // namespace

std::unique_ptr<protocol_factory> gossip_sgd() {
  return std::make_unique<gossip_factory>();
}

} // namespace caps
