// Lets C-ADMM, D^2, exact diffusion and gradient tracking survive missed
// messages. Each node of these algorithms has a correction term, and the
// corrections must sum to zero over all nodes. An edge's flow is the total that
// it has added to this node's correction, so the flows at its two ends must
// cancel. After a missed message, the ends restore that by sending a flow in
// place of a regular message. `dropped` means that the neighbor is excluded as
// lost or silent.

#include "actors/protocols/presets/flow_repair.hpp"

#include "actors/protocols/core/state_table.hpp"
#include "models/kernels/linear_sum.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/zeros_like.h>

#include <array>
#include <string>
#include <utility>

namespace caps {

namespace {

/// Marks a repair message.
constexpr const char* repair_field = "_repair";

} // namespace

flow_repair::flow_repair(node_context& node,
                         std::function<void(const at::Tensor&)> shift)
  : node_(node), shift_(std::move(shift)), edges_(node.in_neighbors().size()) {}

void flow_repair::record(size_t index, const at::Tensor& own,
                         const at::Tensor& received, double factor) {
  const auto& flow = flow_of(edges_[index]);
  linear_sum(flow, std::array{linear_term{factor, received},
                              linear_term{-factor, own}, linear_term{1, flow}});
}

std::optional<named_values> flow_repair::repair_message(size_t index,
                                                        bool dropped) {
  auto& link = edges_[index];
  if (!link.repairing && !dropped)
    return std::nullopt;
  named_values result{{repair_field, 1}};
  if (link.repairing)
    result.set({"flow", flow_of(link).clone()});
  return result;
}

bool flow_repair::consume(size_t index, const message& received) {
  auto& from = edges_[index];
  from.received_step = received.step;
  from.received = !received.values.contains(repair_field) ? content::regular
                  : received.values.contains("flow")      ? content::flow
                                                          : content::empty;
  if (from.received == content::flow && received.step == node_.step()) {
    from.remote_flow = received["flow"];
    require_like(from.remote_flow, node_.parameters().weights().read(),
                 "a neighbor's flow");
  }
  return from.received != content::regular;
}

bool flow_repair::is_usable(size_t index) const {
  return edges_[index].received == content::regular && !edges_[index].repairing;
}

void flow_repair::end_update(size_t index, bool dropped, bool was_due) {
  auto& link = edges_[index];
  if (dropped || link.received == content::empty) {
    // One end of the edge has excluded the other. Undo all that the edge has
    // contributed, so that the remaining corrections sum to zero without it.
    if (link.flow.defined())
      shift_(std::exchange(link.flow, {}).neg());
    link.inconsistent = true;
    link.repairing = false;
  } else if (was_due) {
    reconcile(link);
  }
  link.remote_flow.reset();
}

void flow_repair::reconcile(edge& link) {
  auto sent_flow = std::exchange(link.repairing, false);
  if (link.received_step != node_.step()) {
    // This step's message is missing, so the ends have added different amounts.
    link.inconsistent = true;
  } else if (link.remote_flow.defined()) {
    // The flows should cancel, so their sum is the error. Remove all of it, or
    // half if the other end is doing the same.
    auto change
      = flow_of(link).add(link.remote_flow).mul_(sent_flow ? -0.5 : -1.0);
    link.flow.add_(change);
    shift_(change);
    link.inconsistent = false;
  } else {
    // The edge is on time, so a pending repair can go out with the next
    // message.
    link.repairing = std::exchange(link.inconsistent, false);
  }
}

const at::Tensor& flow_repair::flow_of(edge& link) {
  if (!link.flow.defined())
    link.flow = at::zeros_like(node_.parameters().weights().read());
  return link.flow;
}

void flow_repair::enter_view(const edge_changes& changes) {
  edge_changes::remap_or(edges_, changes.in, edge{});
  for (auto& kept : edges_)
    kept = {.received = kept.received};
}

void flow_repair::visit_state(state_visitor& visitor) {
  for (size_t i = 0; i < edges_.size(); ++i) {
    auto& link = edges_[i];
    visitor.enter(std::to_string(i));
    visit_value(visitor, "flow", link.flow);
    visit_value(visitor, "received", link.received);
    visit_value(visitor, "received_step", link.received_step);
    visit_value(visitor, "inconsistent", link.inconsistent);
    visit_value(visitor, "repairing", link.repairing);
    visitor.leave();
  }
}

} // namespace caps
