// Base class of algorithms that reach consensus through one dual variable per
// edge (PDMM and ADMM, with SGD or ISVR). It stores and exchanges the duals,
// and a subclass supplies the update rule. `averaging_` selects ADMM, which
// uses their running mean.

#include "actors/protocols/presets/primal_dual_algorithm.hpp"

#include "models/optim/update.hpp"
#include "models/rules/averaging.hpp"

#include "models/tensor/memory_traffic.hpp"
#include <ATen/ops/empty_like.h>

namespace caps {

namespace {

/// Returns the optimizer's step divided by the learning rate. The rules use it
/// as their gradient, so that momentum or Adam still apply.
at::Tensor optimizer_direction(peer_node& node) {
  if (node.optimizer().is_plain()) {
    // Charge the simulated host for the rule's own step, as for plain SGD: it
    // reads the weights and the gradient, and writes the result.
    count_passes(3, node.gradient());
    return node.gradient();
  }
  auto result = at::empty_like(node.gradient());
  step_direction(node.optimizer(), node.weights(), node.gradient(), result);
  return result;
}

constexpr auto stable_schedule
  = R"(communication = { kind = "round", steps = 4 })";

/// Whether an edge exchanges after more than half of the first steps.
bool has_frequent_exchanges(const exchange_schedule& exchanges,
                            const adjacency& senders) {
  constexpr int64_t steps = 24;
  for (node_id to = 0; to < std::ssize(senders); ++to)
    for (auto from : senders[static_cast<size_t>(to)]) {
      int64_t due = 0;
      for (int64_t step = 0; step < steps; ++step)
        due += exchanges.due(step, static_cast<node_id>(from), to) ? 1 : 0;
      if (2 * due > steps)
        return true;
    }
  return false;
}

} // namespace

std::string primal_dual_algorithm::scenario_defaults(int64_t) const {
  return averaging_ ? stable_schedule : "";
}

std::vector<std::string>
primal_dual_algorithm::scenario_warnings(const node_setting& node,
                                         const optimizer_setting&) const {
  const auto& plan = *node.communication;
  if (!averaging_ || plan.dual_relaxation < 1
      || !has_frequent_exchanges(*plan.schedule, node.mixing->graph))
    return {};
  return {name()
          + " may be unstable: the averaged duals lag behind exchanges in "
            "consecutive steps, which drives the nodes apart; set "
          + stable_schedule};
}

void primal_dual_algorithm::describe_degree(option_visitor& visitor) {
  visitor.choice(
    "degree", degree_, {"mean", "own"},
    "number of neighbors E by which a node scales the weight of its dual "
    "variables; mean: the topology's mean degree, so that the losses of all "
    "nodes count equally; own: the node's own degree, as published, which "
    "weights the losses by degree");
}

peer_traits primal_dual_algorithm::traits() const {
  return {.order = exchange_order::update_then_exchange,
          .modes = all_communication_modes(),
          .message_vectors = sends_weights() ? 2.0 : 1.0,
          .needs_undirected_graph = true,
          .uses_mixing = false,
          .uses_duals = true};
}

std::vector<state_field> primal_dual_algorithm::state() const {
  std::vector<state_field> result{
    {.name = "outgoing_dual", .per_neighbor = true}};
  if (averaging_)
    result.push_back(
      {.name = "mean_dual", .start = initial::weights, .per_neighbor = true});
  return result;
}

named_values primal_dual_algorithm::message(const peer_node& node,
                                            const peer_neighbor& to) const {
  named_values result{{"dual", to.state["outgoing_dual"]}};
  if (sends_weights())
    result.set({"weights", node.weights()});
  return result;
}

/// Relaxes the dual: z = (1 - theta) z + theta z_received, where theta is
/// `communication.dual_relaxation`.
void primal_dual_algorithm::receive(peer_node& node, peer_neighbor& from,
                                    named_values message) const {
  if (auto theta = node.context().communication().dual_relaxation; theta < 1) {
    auto relaxed = at::empty_like(message["dual"]);
    average(from.message["dual"], 1 - theta, {&message["dual"], 1}, {&theta, 1},
            relaxed);
    message.set({"dual", relaxed});
  }
  from.message = std::move(message);
}

dual_edge primal_dual_algorithm::edge_to(const peer_node& node,
                                         peer_neighbor& peer) const {
  auto a = sign(node.id(), peer.id);
  auto mean
    = averaging_ ? peer.state.buffer("mean_dual").writable() : at::Tensor{};
  // Replace a dropped neighbor's dual by z = a w, whose multiplier is zero. The
  // dual prepared from it is neutral too, so the edge restarts smoothly.
  // Removing the edge instead would change the node's degree, by which the
  // published rules weight its loss.
  if (!peer.active) {
    peer.message.set({"dual", node.weights().mul(a)});
    if (sends_weights())
      peer.message.set({"weights", node.weights()});
    if (averaging_)
      mean.copy_(peer.message["dual"]);
  }
  return {.sign = a,
          .received = peer.message["dual"],
          .average = mean,
          .parameters
          = sends_weights() ? peer.message["weights"] : at::Tensor{},
          .prepared = peer.state.buffer("outgoing_dual").target()};
}

void primal_dual_algorithm::update(peer_node& node) const {
  // Collect the last dual received on each edge. It need not be from this step,
  // which lets these methods run without waiting.
  auto neighbors = node.all_neighbors();
  std::vector<dual_edge> edges;
  for (auto& peer : neighbors)
    edges.push_back(edge_to(node, peer));
  // One pass computes the new parameters, and from them each edge's next dual.
  auto gradient = optimizer_direction(node);
  node.weights_buffer().renew([&](const at::Tensor& next) {
    apply_rule(node, {node.weights(), gradient, edges, next, averaging_});
  });
  // Keep those duals for `message`, whenever the edge exchanges next.
  for (size_t i = 0; i < edges.size(); ++i)
    neighbors[i].state.buffer("outgoing_dual").commit(edges[i].prepared);
}

} // namespace caps
