// Gossip SGD as published by Niwa et al. (KDD 2020). After a local step, a
// node averages pairwise with the latest parameters of each neighbor in turn.
// Each neighbor receives the intermediate result of its own average. These
// averages have fixed weights, so the topology's mixing weights have no effect.
//
// Cost of each message to a neighbor: one parameter vector.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/groups/neighbors/neighbor_group.hpp"
#include "actors/protocols/groups/neighbors/neighbor_settings.hpp"
#include "actors/protocols/presets/role_protocol.hpp"
#include "models/rules/averaging.hpp"
#include "models/rules/gossip.hpp"

#include <fmt/format.h>

#include <functional>

namespace caps {

namespace {

/// The sender's model right after it last averaged with the receiver.
struct gossip_message {
  /// The parameters, [P].
  at::Tensor weights;
  /// The receiver's `neighbor_group` removes this field for `mix_buffers`.
  model_buffers buffers{};
};
CAPS_MESSAGE(gossip_message, weights, buffers)

struct gossip_protocol : neighbor_protocol {
  gossip_protocol() : neighbor_protocol("gossip_sgd") {}

  void options(option_visitor& visitor) override {
    compression.describe(visitor);
  }

  used_settings uses(const exchange_plan&) const override {
    return {.mixing = false, .buffers = true};
  }

  std::vector<communication_mode> modes() const override {
    return tolerates_drops() ? all_communication_modes()
                             : protocol_factory::modes();
  }

  /// A compressor sends deltas, which each neighbor must apply exactly once.
  bool tolerates_drops() const override {
    return compression.compressor.none();
  }

  memory_cost memory(const node_setting& node) const override {
    // Each neighbor has its own message, and keeps the previous one.
    auto degree = static_cast<double>(node.in_neighbors.size());
    return compression.with_replicas({2 + 2 * degree, 3 + 3 * degree}, node,
                                     /*fields=*/1);
  }

  void validate(const node_setting& node) const override {
    require_undirected(node, name());
    require_exchange_on_all_edges(node, name());
    check_compression(compression.per_edge_options(), node, name());
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{};
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

  /// Applies to each edge by itself, unlike that of the trait `compressible`.
  neighbor_compression compression;
};

/// Averages parameters and buffers with each neighbor in turn. It is not a
/// `peer_algorithm` because each neighbor gets different buffers.
class gossip_peer final : public role {
public:
  gossip_peer(node_context& context, const gossip_protocol& method)
    : role(context, method.name()),
      neighbors_(*this,
                 {.fields = {{field_like(&gossip_message::weights, weights())}},
                  .compression = method.compression.per_edge_options(),
                  .mixes_buffers = false,
                  .answer = message_per_neighbor(messages())}),
      edges_(context.in_neighbors().size(), new_edge()) {
    declare<&gossip_peer::collect, &gossip_peer::update>();
    declared_state().add_visited("edges", [this](state_visitor& visitor) {
      for (size_t i = 0; i < edges_.size(); ++i) {
        visit_value(visitor, fmt::format("received {}", i), edges_[i].received);
        visit_value(visitor, fmt::format("sent {}", i), edges_[i].sent);
        visit_value(visitor, fmt::format("sent_buffers {}", i),
                    edges_[i].sent_buffers);
      }
    });
    declared_state().show_last();
  }

  void start() override {
    // Assume that the neighbors have this node's parameters. If that may be
    // wrong, exchange them before the first step.
    edges_.assign(edges_.size(), new_edge());
    if (!node().shared_init() || is_late_joiner())
      neighbors_.send(/*schedule_step=*/-1, messages());
    gradient(&gossip_peer::collect);
  }

  void enter_view(const edge_changes& changes) override {
    edge_changes::remap_or(edges_, changes.in, new_edge());
  }

private:
  struct edge {
    at::Tensor received;
    /// The results of averaging with this neighbor, which it gets next.
    flat_buffer sent;
    flat_buffer sent_buffers;
  };

  edge new_edge() const {
    return {weights(), flat_buffer{weights()},
            flat_buffer{node().parameters().buffers().read()}};
  }

  std::function<gossip_message(node_id)> messages() const {
    return [this](node_id id) {
      const auto& to = edges_.at(neighbors_.index_of(id));
      gossip_message result{to.sent.read()};
      if (node().averages_buffers())
        result.buffers = {to.sent_buffers.read()};
      return result;
    };
  }

  void collect() {
    // The previous step's messages have traveled while the gradient was
    // computed.
    neighbors_.collect<gossip_message>(step() - 1, &gossip_peer::update);
  }

  void update(const gathered<gossip_message>& exchanged) {
    // Keep each neighbor's latest parameters. They are used again in steps in
    // which that neighbor sends nothing.
    for (const auto& arrival : exchanged.received)
      edges_[neighbors_.index_of(arrival.from)].received = arrival->weights;
    neighbors_.mix_buffers([&](const auto& own, auto& theirs, auto& next) {
      mix(own, theirs.last, &edge::sent_buffers, next);
    });
    // Take the local step, and then average with one neighbor after the other.
    std::vector<at::Tensor> received;
    for (const auto& from : edges_)
      received.push_back(from.received);
    node().parameters().weights().renew([&](const at::Tensor& next) {
      node().optimizer().step(weights(), last_gradient(), next);
      mix(next, received, &edge::sent, next);
    });
    if (finish_step())
      neighbors_.send(step() - 1, messages());
    gradient(&gossip_peer::collect);
  }

  /// Stores the result of averaging with each neighbor in its member `sent`.
  void mix(const at::Tensor& own, const std::vector<at::Tensor>& received,
           flat_buffer edge::* sent, const at::Tensor& next) {
    std::vector<at::Tensor> targets;
    std::vector<bool> active;
    for (size_t i = 0; i < edges_.size(); ++i) {
      targets.push_back((edges_[i].*sent).target());
      active.push_back(neighbors_.is_active(i));
    }
    gossip(own, select_fresh<at::Tensor>(received, active),
           select_fresh<at::Tensor>(targets, active), next);
    // An inactive neighbor has no intermediate result, so it gets the final
    // one.
    for (size_t i = 0; i < edges_.size(); ++i) {
      if (!active[i])
        targets[i].copy_(next);
      (edges_[i].*sent).commit(std::move(targets[i]));
    }
  }

  neighbor_group neighbors_;
  std::vector<edge> edges_;
};

} // namespace

std::unique_ptr<protocol_factory> gossip_sgd() {
  return make_protocol<gossip_protocol, gossip_peer>();
}

} // namespace caps
