// A node's side of elastic membership, which lets nodes leave and join a run. A
// view is a numbered list of the live nodes, which the membership actor
// (`service_`) first proposes and then sends. The node enters each view at the
// agreed step, and defers or drops messages from other views.
//
// An offline node joins when a view `begins` it, usually with the state of a
// donor, a live node. A view that `ends` the node makes it leave. The retained
// state is what outlasts an eviction, but not a crash.

#include "actors/node/membership/node_membership.hpp"

#include "actors/node/membership/join_state.hpp"
#include "messages/base/errors.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace caps {

namespace {

/// Whether a message is delivered even if a view has removed its edge.
bool outlives_edge(const caf::message& content) {
  return content.match_elements<protocol_message>()
         && content.get_as<protocol_message>(0).has(
           protocol_message::outlives_edge);
}

/// Returns `view` with the node's current neighbors. A finished protocol no
/// longer adapts its per-neighbor state, so its neighbors must not change.
/// Edges that the view removes are marked as reset instead.
node_view with_same_neighbors(const node_view& view, const node_config& node) {
  auto result = view;
  result.in.clear();
  result.out = node.out_neighbors;
  result.self_weight = node.self_weight;
  auto reset_if_removed = [&](node_id id) {
    if (!std::ranges::binary_search(view.out, id)
        && !std::ranges::binary_search(view.in, id, {}, &weighted_peer::id))
      result.reset_peers.push_back(id);
  };
  for (const auto& peer : node.in_neighbors) {
    result.in.push_back({peer.id, peer.weight});
    reset_if_removed(peer.id);
  }
  std::ranges::for_each(node.out_neighbors, reset_if_removed);
  std::ranges::sort(result.reset_peers);
  return result;
}

} // namespace

// -- messages -----------------------------------------------------------------

node_membership::admission
node_membership::admit(const observed_message& message) {
  const auto& status = parts_.status;
  const auto& stamp = message.origin.stamp;
  if (stamp.source == parts_.id()) // a timer
    return status.is_training() ? admission::deliver : admission::none;
  // Between processes, a neighbor's message may overtake the admitting view.
  if (status.is_offline()
      && !parts_.views.has_seen(view_tracker::view_number(stamp))) {
    deferred_.push_back(message);
    return admission::none;
  }
  if (message.content.match_elements<state_transfer>())
    return awaits(message.content.get_as<state_transfer>(0)) ? admission::join
                                                             : admission::none;
  switch (parts_.views.classify(stamp, parts_.config, status.is_offline())) {
    case view_tracker::verdict::deliver:
      return admission::deliver;
    case view_tracker::verdict::defer:
      deferred_.push_back(message);
      break;
    case view_tracker::verdict::drop:
      if (status.is_training() && outlives_edge(message.content))
        return admission::deliver;
      break;
  }
  return admission::none;
}

std::vector<observed_message> node_membership::take_deferred() {
  if (!std::exchange(entered_, false))
    return {};
  return std::exchange(deferred_, {});
}

// -- views --------------------------------------------------------------------

/// Returns the node's bound: the earliest step at which it can enter the view.
int64_t node_membership::accept_proposal(const view_proposal& proposal) {
  auto& views = parts_.views;
  views.lose(proposal.number, proposal.gone);
  if (parts_.status.is_offline()) // still joining the previous view
    return 0;
  // The current step is already under way, so offer the next one. The node will
  // not compute that step until it knows the view.
  int64_t bound = 0;
  if (!views.ends() && !views.has_seen(proposal.number))
    bound = views.promise(proposal.number, parts_.step() + 1);
  parts_.status.guarded([&] { stop_waiting(); });
  return bound;
}

void node_membership::send_bound(view_bound answer) {
  answer.stamp = parts_.reporter.next_stamp();
  if (!parts_.disclosures.allows(disclosure::participation))
    answer.step = 0; // with a server, views take effect at once
  caf::anon_send(service_, answer);
}

void node_membership::stop_waiting() {
  for (auto id : parts_.views.lost())
    parts_.protocol->stop_waiting_for(id);
}

void node_membership::accept_view(const node_view& view) {
  auto is_member = std::ranges::binary_search(view.live_nodes, parts_.id());
  if (parts_.status.is_offline()) {
    if (is_member)
      prepare_join(view);
    else if (parts_.views.joining_view() != nullptr)
      request_rejoin(); // the others timed out waiting for this node
    return;
  }
  // The other nodes have given up on this node although it is alive, for
  // example after a pause or a network partition.
  if (!is_member && !view.ends) {
    parts_.reporter.degrade(
      fmt::format("node {} was evicted from view {} and asks to rejoin",
                  parts_.id(), view.number),
      parts_.id());
    go_offline();
    request_rejoin();
    return;
  }
  parts_.views.add(view);
  enter_views();
  computation_.start_if_held();
}

void node_membership::enter_views() {
  while (parts_.status.is_training())
    if (auto next = parts_.views.take_next(parts_.step()))
      enter(*next);
    else
      return;
}

void node_membership::enter(const node_view& view) {
  if (view.ends) {
    parts_.reporter.send_offline();
    stepper_.finish();
    return;
  }
  auto changes = install(view);
  parts_.status.guarded([&] {
    parts_.protocol->neighbors_changed(changes);
    stop_waiting();
    // Act as the donor for joining nodes, unless [privacy] withholds the model.
    if (!parts_.disclosures.allows(disclosure::model))
      return;
    for (auto to : view.receivers)
      parts_.messenger.send_transfer(
        to, make_state_transfer(parts_, view.number, to));
  });
  // A state transfer that was presumed lost has arrived after all.
  if (view.begins)
    caf::anon_send(service_,
                   node_joined{parts_.reporter.next_stamp(), view.number});
}

edge_changes node_membership::install(const node_view& view) {
  entered_ = true;
  parts_.messenger.add_links(view.out);
  parts_.messenger.add_links(view.receivers);
  computation_.inherit_samples(view);
  // A finished protocol takes no part in the view. The stamp of its last report
  // tells the membership service so.
  if (!parts_.status.is_offline() && parts_.protocol->is_finished())
    return parts_.views.enter(with_same_neighbors(view, parts_.config),
                              parts_.config);
  parts_.messenger.enter_view(view.number);
  return parts_.views.enter(view, parts_.config);
}

// -- going offline ------------------------------------------------------------

void node_membership::go_offline() {
  parts_.status.enter(node_status::phase::offline);
  computation_.abandon();
  parts_.views.clear();
  deferred_.clear();
  parts_.reporter.send_offline();
}

void node_membership::forget(bool returns) {
  parts_.views.clear();
  deferred_.clear();
  lost_state_ = returns;
}

std::optional<std::string>
node_membership::reject_update(const std::string& cause) {
  constexpr int64_t restorations_max = 3;
  auto permanent = ++rejected_updates_ > restorations_max;
  lost_state_ = true; // it may have caused the non-finite gradient
  parts_.reporter.degrade(
    fmt::format("node {} rejects its update: its {}", parts_.id(), cause),
    no_node);
  go_offline();
  caf::anon_send(service_,
                 update_rejected{parts_.reporter.next_stamp(), permanent,
                                 parts_.disclosures.release(
                                   parts_.id(), error_code::diverged,
                                   parts_.status.divergence_text(cause))});
  if (!permanent)
    return std::nullopt;
  return fmt::format("node {} is evicted after {} non-finite updates",
                     parts_.id(), rejected_updates_);
}

void node_membership::request_rejoin() {
  parts_.views.clear();
  caf::anon_send(service_, rejoin_request{parts_.reporter.next_stamp()});
}

// -- joining ------------------------------------------------------------------

void node_membership::prepare_join(const node_view& view) {
  if (view.begins) // earlier views are obsolete
    parts_.views.clear();
  parts_.views.add(view);
  entered_ = true;
  if (!view.begins)
    return;
  parts_.stalls.awaits_state(parts_.messenger.now());
  // While the state is on its way, `transfer_watch` notifies the neighbors.
  parts_.messenger.add_links(view.out);
  // If another node is the donor, `join_with` continues when its state arrives.
  if (view.donor == no_node)
    parts_.status.guarded([&] { join({}, {}); });
  else if (view.donor == parts_.id())
    parts_.status.guarded([&] { join_with_own_state(); });
}

bool node_membership::awaits(const state_transfer& transfer) const {
  auto first = parts_.views.joining_view();
  return parts_.status.is_offline() && first != nullptr
         && first->number == transfer.view
         && first->donor == transfer.stamp.source;
}

void node_membership::join_with(const state_transfer& transfer) {
  parts_.status.guarded([&] {
    join(
      fmt::format("the state of node {}", transfer.stamp.source),
      [&](const node_view&) { return load_state_transfer(parts_, transfer); });
  });
}

void node_membership::join_with_own_state() {
  // The other nodes finish before this view takes effect, so no step is left.
  if (parts_.views.joining_view()->from_step >= parts_.training.steps_total())
    return;
  auto checkpoint = open_node_checkpoint(parts_);
  if (!checkpoint) {
    request_rejoin();
    return;
  }
  join("its own saved state", [&](const node_view& view) {
    // The other nodes expect this node at the view's first step.
    load_node_checkpoint(parts_, *checkpoint, view.from_step);
    return true;
  });
}

void node_membership::join(
  const std::string& origin,
  const std::function<bool(const node_view&)>& load_state) {
  auto& messenger = parts_.messenger;
  auto view = *parts_.views.take_next(std::numeric_limits<int64_t>::max());
  install(view);
  // Use the last view that takes effect at this step: the neighbors in that
  // view wait for the node's first message.
  while (auto next = parts_.views.take_next(view.from_step))
    install(*next);
  parts_.status.enter(node_status::phase::training);
  // The node gets a new protocol instance. Only the retained state carries
  // over, and only if the node has not crashed.
  auto retained = save_retained_state();
  // After a crash, peers and workers are sent a model. A server instead starts
  // from its initial state and then requests the parameters. A model that is
  // partly untrained is marked as reset, so that it is not reported.
  if (std::exchange(lost_state_, false)) {
    auto is_server = parts_.config.role == node_role::parameter_server;
    if (is_server)
      parts_.training.reinitialize(parts_.config);
    if (is_server || parts_.config.duties.has_personal_model)
      parts_.training.set_reset(true);
  }
  parts_.training.follow_time(messenger.now());
  parts_.protocol.make(parts_.environment->protocol, stepper_);
  load_retained_state(retained);
  if (load_state && !load_state(view))
    return;
  // Without tensors that nodes keep to themselves, the loaded model is whole.
  if (load_state && parts_.environment->layout().private_numel() == 0)
    parts_.training.set_reset(false);
  parts_.stalls.joined(messenger.now());
  parts_.reporter.note(fmt::format("node {} begins in view {} at step {}{}{}",
                                   parts_.id(), view.number, parts_.step(),
                                   origin.empty() ? "" : " with ", origin));
  // Announce the join, and start the protocol.
  caf::anon_send(service_,
                 node_joined{parts_.reporter.next_stamp(), view.number});
  parts_.reporter.send_online();
  parts_.protocol->process_start(messenger.now());
  parts_.reporter.models().reset();
  stop_waiting();
  enter_views();
}

// -- state --------------------------------------------------------------------

std::string node_membership::save_retained_state() {
  if (lost_state_ || !parts_.protocol)
    return {};
  state_writer writer;
  parts_.protocol->visit_retained_state(writer);
  parts_.training.visit_local_state(writer);
  auto contents = writer.contents();
  return contents.tensors.empty() ? std::string{} : to_safetensors(contents);
}

void node_membership::load_retained_state(const std::string& retained) {
  if (retained.empty() || !parts_.protocol)
    return;
  auto name = fmt::format("the retained state of node {}", parts_.id());
  state_reader reader{from_safetensors(retained, name), name,
                      *parts_.config.device};
  parts_.protocol->visit_retained_state(reader);
  parts_.training.visit_local_state(reader);
  reader.finish();
}

void node_membership::visit_state(state_visitor& visitor) {
  const auto& environment = *parts_.environment;
  auto& config = parts_.config;
  auto is_unknown
    = [&](node_id id) { return id < 0 || id >= environment.nodes; };
  auto view = parts_.views.number();
  parts_.views.visit_state(visitor, parts_.messenger.system(), config);
  if (parts_.views.number() != view) {
    if (std::ranges::any_of(config.out_neighbors, is_unknown)
        || std::ranges::any_of(config.in_neighbors, is_unknown, &neighbor::id))
      throw input_error("the snapshot has an edge to an unknown node");
    // The protocol has state for each of the restored neighbors.
    parts_.protocol.make(environment.protocol, stepper_);
  }
  visit_nested(visitor, "stalls", parts_.stalls);
  visit_value(visitor, "lost_state", lost_state_);
  visit_value(visitor, "rejected_updates", rejected_updates_);
  if (auto store = environment.states) {
    auto checkpoint = store->find(config.id).value_or("");
    visitor.bytes("checkpoint", checkpoint);
    if (!checkpoint.empty())
      store->save(config.id, std::move(checkpoint));
  }
}

} // namespace caps
