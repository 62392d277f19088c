#include "actors/protocols/base/peer_protocol.hpp"
#include "runtime/scenario/plugin/plugin.hpp"
namespace momentum_gossip {
using namespace caps;
struct state { // the message sent to each neighbor
  message_stamp stamp;
  tensor_payload weights, momentum;
};
auto inspect(auto& f, state& x) {
  return f(caf::meta::type_name("state"), x.stamp, x.weights, x.momentum);
}
} // namespace momentum_gossip
CAF_BEGIN_TYPE_ID_BLOCK(momentum_gossip, caf::id_block::caps_messages::end)
  CAF_ADD_TYPE_ID(momentum_gossip, (momentum_gossip::state))
CAF_END_TYPE_ID_BLOCK(momentum_gossip)
namespace momentum_gossip {
struct node final : peer_protocol { // also averages momentum (Yu et al. 2019)
  node(node_context& ctx, double beta)
    : peer_protocol(ctx, exchange_order::exchange_within_update), beta_(beta) {}
  caf::behavior behavior() override { // message handlers
    return handlers_for<state>([this](const state& x) {
      auto i = index_of(x.stamp.source);
      weights_of_[i] = context().accept(x.stamp, x.weights);
      momentum_of_[i] = context().accept(x.stamp, x.momentum);
    });
  }
  bool visit_state(state_visitor& visitor) override { // snapshot contents
    visit_value(visitor, "momentum", momentum_);
    visit_value(visitor, "weights_of", weights_of_);
    visit_value(visitor, "momentum_of", momentum_of_);
    return peer_protocol::visit_state(visitor);
  }
  void begin() override { // assumes identical initial weights
    momentum_ = weights().read().new_zeros(weights().read().sizes());
    weights_of_.assign(mixing().size(), weights().read());
    momentum_of_.assign(mixing().size(), momentum_);
  }
  bool edges_changed(const edge_changes& x) override { // membership changed
    edge_changes::remap_or(weights_of_, x.in, weights().read());
    edge_changes::remap_or(momentum_of_, x.in, momentum_);
    return true;
  }
  void prepare() override { // the local step, after the gradient is ready
    const auto& gradient = context().parameters().gradient().read();
    momentum_ = momentum_.mul(beta_).add(gradient);
    auto rate = context().optimizer().learning_rate();
    weights().adopt(weights().read().sub(momentum_, rate));
  }
  void send_to(size_t i) override {
    state message{{}, context().weights_payload(), to_payload(momentum_)};
    context().send(context().out_neighbors()[i], std::move(message));
  }
  void update() override { // runs after the neighbors' messages arrive
    weights().adopt(averaged(weights().read(), weights_of_));
    momentum_ = averaged(momentum_, momentum_of_);
  }
  at::Tensor averaged(const at::Tensor& x, const std::vector<at::Tensor>& all) {
    auto result = x.new_empty(x.sizes()); // messages share the memory of x
    average_active(x, all, result);       // without neighbors that were dropped
    return result;
  }
  flat_buffer& weights() { return context().parameters().weights(); }
  double beta_;
  at::Tensor momentum_;
  std::vector<at::Tensor> weights_of_, momentum_of_; // last received values
};
struct factory final : protocol_factory {
  void describe(option_visitor& visitor) override {
    visitor.real("beta", beta_, between_open(0, 1), "share of momentum kept");
  }
  std::unique_ptr<protocol> make(node_context& context) const override {
    return std::make_unique<node>(context, beta_);
  }
  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 2);
  }
  double beta_ = 0.9;
};
void add_components(plugin_registrar& to) {
  to.messages.add<caf::id_block::momentum_gossip>();
  to.protocols.add({"momentum_gossip", "SGD whose momentum is averaged too",
                    [] { return std::make_unique<factory>(); }});
}
} // namespace momentum_gossip
CAPS_PLUGIN(momentum_gossip::add_components)
