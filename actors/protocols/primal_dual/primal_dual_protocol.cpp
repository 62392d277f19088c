#include "actors/protocols/primal_dual/primal_dual_protocol.hpp"

#include "actors/node/payload_tensor.hpp"
#include "models/consensus/averaging.hpp"
#include "models/optim/direction.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/empty_like.h>
#include <ATen/ops/zeros_like.h>

namespace caps {

primal_dual_protocol::primal_dual_protocol(node_context& node,
                                           const traits& how)
  : peer_protocol(node, exchange_order::update_then_exchange), traits_(how) {}

caf::behavior primal_dual_protocol::behavior() {
  return handlers_for<dual>([this](const dual& x) { take(x); });
}

bool primal_dual_protocol::visit_state(state_visitor& visitor) {
  peer_protocol::visit_state(visitor);
  visit_list(visitor, "edges", edges_, {},
             [&](const std::string& index, dual_edge& x) {
               visitor.enter(index);
               visit_value(visitor, "sign", x.sign);
               visit_value(visitor, "received", x.received);
               visit_value(visitor, "average", x.average);
               visit_value(visitor, "parameters", x.parameters);
               visitor.leave();
             });
  visit_buffers(visitor, "prepared", prepared_,
                context().parameters().weights().read());
  visit_value(visitor, "direction", direction_);
  return true;
}

void primal_dual_protocol::begin() {
  const auto& start = context().parameters().weights().read();
  for (const auto& x : context().in_neighbors()) {
    edges_.push_back(new_edge(x.id));
    prepared_.emplace_back(start.numel(), start.options());
  }
}

dual_edge primal_dual_protocol::new_edge(node_id other) {
  const auto& own = context().parameters().weights().read();
  dual_edge result;
  result.sign = traits_.sign(context().id(), other);
  result.received = at::zeros_like(own);
  result.average = own.clone();
  result.parameters = own;
  return result;
}

/// Discards the duals of removed edges. The dual of a new edge starts at zero
/// at both ends.
bool primal_dual_protocol::edges_changed(const edge_changes& x) {
  const auto& own = context().parameters().weights().read();
  edge_changes::remap(edges_, x.in, [&](size_t i) {
    return new_edge(context().in_neighbors()[i].id);
  });
  edge_changes::remap(prepared_, x.out, [&](size_t) {
    return flat_buffer{own.numel(), own.options()};
  });
  return true;
}

void primal_dual_protocol::take(const dual& x) {
  auto received = context().accept(x.stamp, x.dual_vector);
  if (!received.defined())
    return;
  auto& edge = edges_[index_of(x.stamp.source)];
  if (traits_.sends_weights) {
    auto weights = context().accept(x.stamp, x.weights);
    if (!weights.defined())
      return;
    edge.parameters = std::move(weights);
  }
  // Out of place: both tensors may share memory with a message.
  if (auto theta = context().communication().dual_relaxation; theta < 1) {
    auto relaxed = at::empty_like(received);
    average(edge.received, 1 - theta, {&received, 1}, {&theta, 1}, relaxed);
    received = std::move(relaxed);
  }
  edge.received = std::move(received);
}

void primal_dual_protocol::send_to(size_t index) {
  dual content;
  content.dual_vector = to_payload(prepared_[index].read());
  if (traits_.sends_weights)
    content.weights = context().weights_payload();
  send(index, std::move(content));
}

/// Replaces a dropped neighbor's dual by z = a w, whose multiplier is zero. The
/// dual prepared from it is neutral too, so the edge restarts smoothly.
/// Removing the edge instead would change the node's degree, by which the rules
/// weight its loss.
void primal_dual_protocol::neutralize(dual_edge& edge) {
  edge.parameters = context().parameters().weights().read();
  edge.received = edge.parameters.mul(edge.sign);
  edge.average.copy_(edge.received);
}

void primal_dual_protocol::update() {
  for (size_t i = 0; i < edges_.size(); ++i) {
    if (!is_active(i))
      neutralize(edges_[i]);
    edges_[i].prepared = prepared_[i].target();
  }
  auto& weights = context().parameters().weights();
  weights.renew([&](const at::Tensor& next) {
    apply_rule(weights.read(), rule_gradient(), edges_, next);
  });
  for (size_t i = 0; i < edges_.size(); ++i)
    prepared_[i].commit(std::exchange(edges_[i].prepared, {}));
}

at::Tensor primal_dual_protocol::rule_gradient() {
  const auto& gradient = context().parameters().gradient().read();
  if (context().optimizer().is_plain())
    return gradient;
  if (!direction_.defined())
    direction_ = at::empty_like(gradient);
  step_direction(context().optimizer(), context().parameters().weights().read(),
                 gradient, direction_);
  return direction_;
}

} // namespace caps
