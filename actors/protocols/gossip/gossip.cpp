#include "actors/protocols/gossip/gossip.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/base/peer_protocol.hpp"
#include "models/consensus/gossip.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>

namespace caps {

namespace {

class gossip_protocol final : public peer_protocol {
public:
  explicit gossip_protocol(node_context& node)
    : peer_protocol(node, exchange_order::update_then_exchange) {}

  caf::behavior behavior() override {
    return handlers_for_parameters(received_);
  }

  bool visit_state(state_visitor& visitor) override {
    peer_protocol::visit_state(visitor);
    visit_value(visitor, "received", received_);
    visit_buffers(visitor, "sent", sent_,
                  context().parameters().weights().read());
    if (context().averages_buffers())
      visit_buffers(visitor, "buffers_sent", buffers_sent_,
                    context().parameters().buffers().read());
    return true;
  }

private:
  void begin() override {
    const auto& start = context().parameters().weights().read();
    auto neighbors = context().in_neighbors().size();
    received_.assign(neighbors, start);
    sent_ = copies_of(start, neighbors);
    if (context().averages_buffers())
      buffers_sent_
        = copies_of(context().parameters().buffers().read(), neighbors);
  }

  static std::vector<flat_buffer> copies_of(const at::Tensor& x, size_t count) {
    std::vector<flat_buffer> result;
    for (size_t i = 0; i < count; ++i)
      result.emplace_back(x.numel(), x.options()).writable().copy_(x);
    return result;
  }

  void send_to(size_t index) override {
    send(index, parameters{{}, to_payload(sent_[index].read())});
  }

  bool edges_changed(const edge_changes& x) override {
    const auto& own = context().parameters().weights().read();
    edge_changes::remap_or(received_, x.in, own);
    remap_copies(sent_, x.out, own);
    if (context().averages_buffers())
      remap_copies(buffers_sent_, x.out,
                   context().parameters().buffers().read());
    return true;
  }

  static void remap_copies(std::vector<flat_buffer>& copies,
                           const edge_changes::positions& from,
                           const at::Tensor& fresh) {
    edge_changes::remap(copies, from, [&](size_t) {
      return std::move(copies_of(fresh, 1).front());
    });
  }

  void update() override {
    auto& weights = context().parameters().weights();
    weights.renew([&](const at::Tensor& next) {
      context().optimizer().step(
        weights.read(), context().parameters().gradient().read(), next);
      mix(next, received_, sent_, next);
    });
  }

  tensor_payload buffers_for(size_t index) override {
    return to_payload(buffers_sent_[index].read());
  }

  void average_buffers(const at::Tensor& own,
                       const received_buffers& neighbor_buffers,
                       const at::Tensor& next) override {
    mix(own, neighbor_buffers.last, buffers_sent_, next);
  }

  void mix(const at::Tensor& own, const std::vector<at::Tensor>& received,
           std::vector<flat_buffer>& sent, const at::Tensor& next) {
    std::vector<at::Tensor> targets(sent.size());
    std::ranges::transform(sent, targets.begin(), &flat_buffer::target);
    gossip(own, active_of(received), active_of(targets), next);
    for (size_t i = 0; i < sent.size(); ++i) {
      if (!is_active(i))
        targets[i].copy_(next);
      sent[i].commit(std::move(targets[i]));
    }
  }

  /// Latest parameters of each neighbor.
  std::vector<at::Tensor> received_;
  /// Outgoing parameters per neighbor: the result of averaging with it.
  std::vector<flat_buffer> sent_;
  /// Outgoing buffers per neighbor, if buffers are averaged.
  std::vector<flat_buffer> buffers_sent_;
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

  void check(const node_setting& node) const override {
    require_undirected(node, "gossip_sgd");
  }
};

} // namespace

std::unique_ptr<protocol_factory> gossip_sgd() {
  return std::make_unique<gossip_factory>();
}

} // namespace caps
