// Runs a user's subclass of `caps_runtime.PeerProtocol`. Its methods are called
// in a Python subprocess. `bind` lets a method access a tensor of the node, and
// `define` offers it an operation that C++ performs. The last argument of `run`
// and `message` seeds Python's random generators for that call.

#include "runtime/bridge/protocols/python_algorithms.hpp"

#include "actors/protocols/presets/peer_algorithm.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

peer_traits parse_peer_traits(const protocol_class& code) {
  const auto& declared = code.traits<protocol_wire::peer_traits>();
  return {.order = declared.order == "update_then_exchange"
                     ? exchange_order::update_then_exchange
                     : exchange_order::exchange_within_update,
          .modes = code.modes(),
          .message_vectors = declared.message_vectors,
          .same_message_to_all = declared.same_message_to_all,
          .compressible = declared.compressible,
          .only_averages = declared.only_averages,
          .fresh_messages_only = declared.fresh_messages_only,
          .tolerates_drops = declared.tolerates_drops,
          .needs_undirected_graph = declared.needs_undirected_graph,
          .needs_tree = declared.needs_tree,
          .needs_every_step = declared.needs_every_step,
          .uses_mixing = declared.uses_mixing,
          .uses_optimizer = declared.uses_optimizer,
          .uses_duals = declared.uses_duals,
          .zero_sum = declared.zero_sum,
          .zero_sum_sign = declared.zero_sum_sign};
}

std::string message_label(const peer_neighbor& peer) {
  return fmt::format("neighbor({}).message", peer.id);
}

/// Makes the tensors of `Neighbor` in nodes.py available to `call`, and returns
/// its other attributes.
protocol_wire::neighbor bind_neighbor(method_call& call,
                                      const peer_neighbor& peer) {
  return {.id = peer.id,
          .weight = peer.weight,
          .fresh = peer.fresh,
          .active = peer.active,
          .state
          = call.bind(fmt::format("neighbor({}).state", peer.id), peer.state),
          .message = call.bind(message_label(peer), peer.message)};
}

peer_neighbor& requested_neighbor(peer_node& node, node_id id) {
  auto all = node.all_neighbors();
  auto result = std::ranges::find(all, id, &peer_neighbor::id);
  if (result == all.end())
    throw error(fmt::format("node {} is not an in-neighbor", id));
  return *result;
}

void define_peer_functions(method_call& call, peer_node& node) {
  call.define<protocol_wire::average>([&](const auto& request) {
    return node.average(call.tensor(request.own), request.field);
  });
  call.define<protocol_wire::average_weights>(
    [&](const auto&) { node.average_weights(); });
  call.define<protocol_wire::average_state>(
    [&](const auto& request) { node.average_state(request.field); });
  call.define<protocol_wire::record_flow>([&](const auto& request) {
    const auto& from = requested_neighbor(node, request.neighbor);
    auto own = call.tensor(request.own);
    require_like(own, node.weights(), "the argument 'own'");
    require_like(from.message[request.field], node.weights(), request.field);
    node.record_flow(from, request.field, own, request.factor);
  });
  call.define<protocol_wire::set_message>([&](const auto& request) {
    auto& from = requested_neighbor(node, request.neighbor);
    from.message = call.values(request.values);
    call.bind(message_label(from), from.message);
  });
}

/// Adds the argument `PeerNode` of nodes.py.
void add_peer_argument(method_call& call, peer_node& node) {
  protocol_wire::peer_node argument{.common = bind_node(call, node),
                                    .nodes = node.nodes(),
                                    .step = node.step(),
                                    .self_weight = node.self_weight()};
  bind_gradient(call, node.context());
  define_peer_functions(call, node);
  for (const auto& peer : node.all_neighbors())
    argument.neighbors.push_back(bind_neighbor(call, peer));
  call.add_argument(std::move(argument));
}

/// Runs a `caps_runtime.PeerProtocol`. Each function is one `method_call`.
class python_peer final : public python_algorithm<peer_algorithm> {
public:
  using python_algorithm::python_algorithm;

  peer_traits traits() const override { return parse_peer_traits(*code_); }

  std::vector<state_field> state() const override {
    return code_->state("state");
  }

  void local_step(peer_node& node) const override {
    if (code_->overrides("local_step"))
      run_step("local_step", node);
  }

  named_values message(const peer_node& node,
                       const peer_neighbor& to) const override {
    method_call call{"message", access::read_only, node.weights().device()};
    add_peer_argument(call, const_cast<peer_node&>(node)); // only read
    call.add_argument(bind_neighbor(call, to));
    // A message that is the same for all neighbors needs the same seed for all.
    auto is_shared
      = code_->traits<protocol_wire::peer_traits>().same_message_to_all;
    return code_->message(call, node.context(),
                          {node.step(), is_shared ? no_node : to.id});
  }

  void receive(peer_node& node, peer_neighbor& from,
               named_values content) const override {
    if (!code_->overrides("receive"))
      return peer_algorithm::receive(node, from, std::move(content));
    method_call call{"receive", access::read_write, node.weights().device()};
    add_peer_argument(call, node);
    call.add_argument(bind_neighbor(call, from));
    call.add_argument(
      protocol_wire::message{"message", call.bind("message", content)});
    code_->run(call, node.context(), {node.step(), from.id});
  }

  void update(peer_node& node) const override { run_step("update", node); }

private:
  void run_step(std::string method, peer_node& node) const {
    method_call call{std::move(method), access::read_write,
                     node.weights().device()};
    add_peer_argument(call, node);
    code_->run(call, node.context(), {node.step()});
  }
};

} // namespace

std::unique_ptr<protocol_factory>
make_python_peer(std::unique_ptr<protocol_class> code) {
  return std::make_unique<python_peer>(std::move(code));
}

} // namespace caps
