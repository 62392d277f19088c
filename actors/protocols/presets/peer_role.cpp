// Runs a `peer_algorithm` on one node: keeps its state and the neighbors'
// latest messages, and calls its functions around each exchange.

#include "actors/protocols/presets/peer_role.hpp"

#include "actors/protocols/core/attributed.hpp"
#include "actors/protocols/core/handler_scope.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

peer_role::peer_role(node_context& context, const peer_algorithm& algorithm)
  : dynamic_role(context, algorithm.name()), algorithm_(algorithm),
    traits_(algorithm.traits()),
    group_(*this,
           {.kind = traits_.uses_duals ? "dual" : "parameters",
            .compression = algorithm.compression(),
            .mixes_buffers = !traits_.only_averages,
            .answer = [this](node_id to) { return message_for(to); },
            .corrects_buffers
            = sends_after_update() && algorithm.aggregation().is_mean()
              && (!traits_.only_averages || traits_.fresh_messages_only)}),
    peer_(context, algorithm.state(), algorithm.aggregation()),
    edges_(context, algorithm.state()) {
  on("exchange", &peer_role::exchange);
  on("send", &peer_role::send_and_collect);
  on("update", &peer_role::update);
  on("end_step", &peer_role::end_step);
  for (const auto& [field, value] : peer_.state().entries())
    state(field.name, peer_.state().buffer(field.name),
          {.copied_on_join = field.copied_on_join});
  declared_state().add("used.optimizer", peer_.used_optimizer_);
  declared_state().add("used.average", peer_.used_average_);
  list_neighbors();
  declared_state().add_visited(
    "neighbors.latest", std::bind_front(&peer_role::visit_neighbors, this));
  declared_state().show([this](state_inspector& inspector) {
    edges_.show_neighbors(inspector);
    inspector.enter("received");
    for (auto& from : peer_.neighbors_)
      inspector.visit_for_neighbor(from.id, from.message);
    inspector.leave();
  });
  // The algorithm may have a state that must sum to zero over all nodes.
  // `flow_repair` then restores that sum after lost messages.
  if (traits_.zero_sum.empty())
    return;
  peer_.flows_ = &flows_.emplace(context, [this](const at::Tensor& change) {
    auto& correction = peer_.state().buffer(traits_.zero_sum);
    correction.writable().add_(change, traits_.zero_sum_sign);
  });
  declared_state().add("neighbors.flows", *flows_);
}

// -- steps --------------------------------------------------------------------

void peer_role::start() {
  peer_.state().initialize(node().parameters());
  edges_.initialize();
  // Until a neighbor's first message arrives, assume that it equals this
  // node's.
  for (auto& from : peer_.neighbors_)
    from.message = message_for(from.id);
  if (group_.codec() != nullptr && node().shared_init()
      && !peer_.neighbors_.empty() && !peer_.neighbors_.front().message.empty())
    attributed(protocol_name(), "message", [&] {
      group_.codec()->start_from(peer_.neighbors_.front().message);
    });
  // The first update needs messages from before the first step. That assumption
  // supplies them only if all nodes start from the same parameters.
  if (sends_after_update() && (!node().shared_init() || is_late_joiner()))
    send_messages(/*schedule_step=*/-1);
  gradient("exchange");
}

void peer_role::exchange() {
  // The gradient is ready. Either step and send now, or collect the messages
  // that were sent after the last update and have traveled meanwhile.
  if (sends_after_update()) {
    group_.collect(step() - 1, "update");
    return;
  }
  run("local_step", &peer_algorithm::local_step);
  // Let the other nodes that are due now step first, so that the steps of a
  // task's optimizer overlap. Built-in optimizers keep the same order, because
  // it decides which of two simultaneous events comes first.
  if (std::exchange(peer_.has_stepped_, false))
    after({}, "send");
  else
    send_and_collect();
}

void peer_role::send_and_collect() {
  send_messages(step());
  group_.collect(step(), "update");
}

void peer_role::update(const event& exchanged) {
  peer_.schedule_step_ = sends_after_update() ? step() - 1 : step();
  for (const auto& received : exchanged.received)
    receive(received);
  // The algorithm does not see the model's buffers, so average them here with
  // the weights that it will use for the parameters.
  if (traits_.only_averages)
    group_.mix_buffers([&](const auto& own, const auto& theirs, auto& next) {
      mark_active();
      peer_.mix(algorithm_.aggregation().for_buffers(), own, theirs.last,
                theirs.fresh, next);
    });
  if (sends_after_update())
    run("local_step", &peer_algorithm::local_step);
  run("update", &peer_algorithm::update);
  if (step() == 0)
    require_settings_used();
  // The messages are now used. Let `flow_repair` note those that were missing.
  auto was_due = node().communication().mode == communication_mode::sync
                 && (peer_.schedule_step_ >= 0 || !node().shared_init());
  for (size_t i = 0; i < peer_.neighbors_.size(); ++i) {
    peer_.neighbors_[i].fresh = false;
    if (flows_)
      flows_->end_update(i, group_.is_excluded(i), was_due);
  }
  if (std::exchange(peer_.has_stepped_, false) && sends_after_update())
    after({}, "end_step");
  else
    end_step();
}

void peer_role::end_step() {
  if (finish_step() && sends_after_update())
    send_messages(step() - 1);
  gradient("exchange");
}

void peer_role::run(std::string_view name,
                    void (peer_algorithm::*function)(peer_node&) const) {
  handler_scope scope{node(), name};
  mark_active();
  // Tensors may be shared with messages and other nodes, so detect any in-place
  // change by the algorithm.
  guard_.watch(peer_.weights_buffer(), "weights");
  guard_.watch(peer_.state());
  for (const auto& from : peer_.neighbors_) {
    guard_.watch(from.state);
    guard_.watch(from.message);
  }
  attributed(protocol_name(), name, [&] {
    (algorithm_.*function)(peer_);
    guard_.check();
  });
}

void peer_role::mark_active() {
  for (size_t i = 0; auto& from : peer_.neighbors_) {
    from.active = group_.is_active(i)
                  && (from.fresh || !traits_.fresh_messages_only)
                  && (!flows_ || flows_->is_usable(i));
    ++i;
  }
}

/// Fails if the algorithm has bypassed the optimizer or the aggregation rule. A
/// scenario's momentum or robust rule would otherwise be ignored silently.
void peer_role::require_settings_used() const {
  if (!peer_.used_optimizer_ && !node().optimizer().is_plain())
    throw error("it did not call optimizer_step in its first step, so it would "
                "ignore [optimizer] except for lr; call it, or use plain SGD");
  if (!peer_.used_average_ && !algorithm_.aggregation().is_mean())
    throw error("it did not call average in its first step, so it would ignore "
                "protocol.aggregation");
}

// -- messages -----------------------------------------------------------------

void peer_role::send_messages(int64_t schedule_step) {
  std::optional<named_values> latest;
  auto values_for = [&](node_id to) {
    if (auto index = group_.index_of(to); flows_)
      if (auto repair
          = flows_->repair_message(index, group_.is_excluded(index)))
        return *std::move(repair);
    if (!latest || !traits_.same_message_to_all)
      latest = message_for(to);
    return *latest;
  };
  attributed(protocol_name(), "message",
             [&] { group_.send(schedule_step, std::ref(values_for)); });
}

named_values peer_role::message_for(node_id id) {
  return attributed(protocol_name(), "message", [&] {
    auto index = group_.index_of(id);
    auto values
      = index < peer_.neighbors_.size()
          ? algorithm_.message(peer_, peer_.neighbors_[index])
          : algorithm_.message(peer_, {id, 0, edges_.of_neighbor(id)});
    if (!values.empty())
      check_like_first(values, message_fields_);
    else if (flows_)
      throw error("the message has no fields, but with the trait zero_sum, "
                  "both ends of an edge must use it in every step");
    return values;
  });
}

void peer_role::receive(const message& received) {
  auto index = group_.index_of(received.from);
  if (flows_ && flows_->consume(index, received))
    return;
  attributed(protocol_name(), "receive", [&] {
    check_like_first(received.values, message_fields_);
    auto& from = peer_.neighbors_[index];
    from.fresh = true;
    guard_.watch(received.values);
    algorithm_.receive(peer_, from, received.values);
    guard_.check();
  });
}

// -- neighbors ----------------------------------------------------------------

void peer_role::list_neighbors() {
  for (const auto& [id, weight] : node().in_neighbors())
    peer_.neighbors_.push_back({id, weight, edges_.of_neighbor(id)});
}

void peer_role::enter_view(const edge_changes& changes) {
  auto old_neighbors = std::exchange(peer_.neighbors_, {});
  peer_.state().enter_view(node().parameters());
  edges_.enter_view(changes);
  list_neighbors();
  // An edge that continues keeps its last message. An edge that the membership
  // change has added or reset begins as in `start`.
  const auto& in = node().in_neighbors();
  for (size_t i = 0; i < in.size(); ++i)
    peer_.neighbors_[i].message
      = changes.in[i] ? std::move(old_neighbors[*changes.in[i]].message)
                      : message_for(in[i].id);
  if (flows_)
    flows_->enter_view(changes);
}

void peer_role::visit_neighbors(state_visitor& visitor) {
  edges_.visit_state(visitor);
  for (auto& from : peer_.neighbors_)
    visit_nested(visitor, fmt::format("message of {}", from.id), from.message);
}

} // namespace caps
