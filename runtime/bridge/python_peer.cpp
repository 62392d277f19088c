#include "runtime/bridge/python_algorithms.hpp"

#include "actors/protocols/presets/peer_algorithm.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

peer_traits parse_peer_traits(const protocol_class& code) {
  return {.order = code.trait("order") == "update_then_exchange"
                     ? exchange_order::update_then_exchange
                     : exchange_order::exchange_within_update,
          .modes = code.modes(),
          .message_vectors = code.trait("message_vectors"),
          .same_message_to_all = code.trait("same_message_to_all"),
          .compressible = code.trait("compressible"),
          .only_averages = code.trait("only_averages"),
          .fresh_messages_only = code.trait("fresh_messages_only"),
          .tolerates_drops = code.trait("tolerates_drops"),
          .needs_undirected_graph = code.trait("needs_undirected_graph"),
          .needs_tree = code.trait("needs_tree"),
          .needs_every_step = code.trait("needs_every_step"),
          .uses_mixing = code.trait("uses_mixing"),
          .uses_optimizer = code.trait("uses_optimizer"),
          .uses_duals = code.trait("uses_duals"),
          .zero_sum = code.trait("zero_sum"),
          .zero_sum_sign = code.trait("zero_sum_sign")};
}

std::string message_label(const peer_neighbor& x) {
  return fmt::format("neighbor({}).message", x.id);
}

/// Offers the members of `Neighbor` in nodes.py, and returns its attributes.
nlohmann::json bind_neighbor(method_call& call, const peer_neighbor& x) {
  nlohmann::json result;
  result["id"] = x.id;
  result["weight"] = x.weight;
  result["fresh"] = x.fresh;
  result["active"] = x.active;
  result["state"] = call.bind(fmt::format("neighbor({}).state", x.id), x.state);
  result["message"] = call.bind(message_label(x), x.message);
  return result;
}

peer_neighbor& requested_neighbor(peer_node& node,
                                  const nlohmann::json& request) {
  auto all = node.all_neighbors();
  auto id = request.at("neighbor").get<node_id>();
  auto result = std::ranges::find(all, id, &peer_neighbor::id);
  if (result == all.end())
    throw error(fmt::format("node {} is not an in-neighbor", id));
  return *result;
}

void define_peer_functions(method_call& call, peer_node& node) {
  using json = nlohmann::json;
  using result = method_call::result;
  auto field = [](const json& x) { return x.at("field").get<std::string>(); };
  call.define("average", [&, field](const json& x, const named_values& y) {
    return result{node.average(y["own"], field(x))};
  });
  call.define("average_weights", [&](const json&, const named_values&) {
    node.average_weights();
    return result{};
  });
  call.define("average_state", [&, field](const json& x, const named_values&) {
    node.average_state(field(x));
    return result{};
  });
  call.define("record_flow", [&, field](const json& x, const named_values& y) {
    const auto& from = requested_neighbor(node, x);
    require_like(y["own"], node.weights(), "the argument 'own'");
    require_like(from.message[field(x)], node.weights(), field(x));
    node.record_flow(from, field(x), y["own"], y.scalar("factor"));
    return result{};
  });
  call.define("set_message", [&](const json& x, const named_values& y) {
    auto& from = requested_neighbor(node, x);
    from.message = y;
    call.bind(message_label(from), from.message);
    return result{};
  });
}

/// Adds the argument `PeerNode` of nodes.py.
void add_peer_argument(method_call& call, peer_node& node) {
  auto attributes = bind_node(call, node);
  bind_gradient(call, node.context());
  define_peer_functions(call, node);
  attributes["nodes"] = node.nodes();
  attributes["step"] = node.step();
  attributes["self_weight"] = node.self_weight();
  auto& neighbors = attributes["neighbors"] = nlohmann::json::array();
  for (const auto& x : node.all_neighbors())
    neighbors.push_back(bind_neighbor(call, x));
  call.add_argument("peer", std::move(attributes));
}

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
    call.add_argument("neighbor", bind_neighbor(call, to));
    auto is_shared = code_->trait("same_message_to_all").get<bool>();
    return code_->message(call, node.context(),
                          {node.step(), is_shared ? no_node : to.id});
  }

  void receive(peer_node& node, peer_neighbor& from,
               named_values content) const override {
    if (!code_->overrides("receive"))
      return peer_algorithm::receive(node, from, std::move(content));
    method_call call{"receive", access::read_write, node.weights().device()};
    add_peer_argument(call, node);
    call.add_argument("neighbor", bind_neighbor(call, from));
    call.add_argument("message", {{"label", "message"},
                                  {"names", call.bind("message", content)}});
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
