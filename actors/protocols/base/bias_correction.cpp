#include "actors/protocols/base/bias_correction.hpp"

#include "actors/node/payload_tensor.hpp"
#include "models/io/state_archive.hpp"
#include "models/kernels/linear_sum.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/zeros_like.h>

#include <array>
#include <string>

namespace caps {

bias_correction::bias_correction(node_context& node, exchange_order order)
  : peer_protocol(node, order), edges_(node.in_neighbors().size()) {}

bool bias_correction::visit_state(state_visitor& visitor) {
  peer_protocol::visit_state(visitor);
  visit_added(visitor, "flows", [&] {
    for (size_t i = 0; i < edges_.size(); ++i) {
      auto& x = edges_[i];
      visitor.enter(std::to_string(i));
      visit_value(visitor, "flow", x.flow);
      visit_value(visitor, "received", x.received);
      visit_value(visitor, "received_step", x.received_step);
      visit_value(visitor, "inconsistent", x.inconsistent);
      visit_value(visitor, "repairing", x.repairing);
      visitor.leave();
    }
  });
  return true;
}

/// Every node restarts its correction from zero in a new view.
bool bias_correction::neighbors_changed(const edge_changes& x) {
  edge_changes::remap_or(edges_, x.in, edge{});
  for (auto& kept : edges_)
    kept = {.received = kept.received};
  return peer_protocol::neighbors_changed(x);
}

void bias_correction::record_flows(const at::Tensor& own,
                                   std::span<const at::Tensor> received,
                                   std::span<const double> factors) {
  for (size_t i = 0; i < edges_.size(); ++i) {
    if (!is_active(i))
      continue;
    const auto& flow = flow_of(edges_[i]);
    linear_sum(flow,
               std::array{linear_term{factors[i], received[i]},
                          linear_term{-factors[i], own}, linear_term{1, flow}});
  }
}

void bias_correction::send_to(size_t index) {
  dual message;
  if (edges_[index].repairing)
    message.dual_vector = to_payload(flow_of(edges_[index]).clone());
  if (edges_[index].repairing || is_dropped(index))
    send(index, std::move(message));
  else
    send_regular(index);
}

void bias_correction::update() {
  apply_rule();
  for (size_t i = 0; i < edges_.size(); ++i) {
    auto& x = edges_[i];
    if (is_dropped(i) || x.received == content::empty) {
      if (x.flow.defined())
        shift_correction(std::exchange(x.flow, {}).neg());
      x.inconsistent = true;
      x.repairing = false;
    } else if (context().communication().mode == communication_mode::sync
               && (expected_step() >= 0 || !context().shared_init())) {
      reconcile(x);
    }
    x.remote_flow.reset();
  }
}

/// Both ends skip the edge in an update for which either one sent its flow.
bool bias_correction::is_usable(size_t index) const {
  return edges_[index].received == content::regular && !edges_[index].repairing;
}

void bias_correction::take_repair(const dual& x) {
  auto& from = edges_[index_of(x.stamp.source)];
  from.received = x.dual_vector.empty() ? content::empty : content::flow;
  from.received_step = x.stamp.step;
  if (!x.dual_vector.empty() && x.stamp.step == context().step())
    from.remote_flow = context().accept(x.stamp, x.dual_vector);
}

void bias_correction::reconcile(edge& x) {
  auto sent_flow = std::exchange(x.repairing, false);
  if (x.received_step != context().step()) {
    x.inconsistent = true;
  } else if (x.remote_flow.defined()) {
    // If both ends sent their flows, each removes half of the error.
    auto change = flow_of(x).add(x.remote_flow).mul_(sent_flow ? -0.5 : -1.0);
    x.flow.add_(change);
    shift_correction(change);
    x.inconsistent = false;
  } else {
    x.repairing = std::exchange(x.inconsistent, false);
  }
}

const at::Tensor& bias_correction::flow_of(edge& x) {
  if (!x.flow.defined())
    x.flow = at::zeros_like(context().parameters().weights().read());
  return x.flow;
}

} // namespace caps
