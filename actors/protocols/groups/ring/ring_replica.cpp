// Makes the nodes of a `ring_group` agree on the model and on their position in
// the algorithm (`role_base::phase`), at the start and after each membership
// change. A phase is a role's set of pending operations. A replica's version
// grows with each operation that it applies. The nodes first announce their
// versions around the ring, and each outdated node then gets the last result or
// a full copy from its predecessor.

#include "actors/protocols/groups/ring/ring_replica.hpp"

#include "actors/node/messaging/message_projection.hpp"
#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/core/group_sizes.hpp"
#include "actors/protocols/groups/ring/condensed_ring.hpp"
#include "messages/payload_chunks.hpp"
#include "models/io/state_archive.hpp"
#include "models/optim/outer_optimizer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace caps {

ring_replica::ring_replica(role_base& owner, ring_links& links,
                           std::optional<ring_operation>& operation,
                           callbacks listener)
  : owner_(owner), links_(links), operation_(operation),
    listener_(std::move(listener)) {
  owner.declared_state().copy_by_default();
  owner.declare_message("ring_member");
  owner.declare_message(replica_message_kind);
  owner.on("ring.member", std::bind_front(&ring_replica::receive_member, this));
  owner.on("ring.replica",
           std::bind_front(&ring_replica::receive_update, this));
  owner.on("ring.formed", [this] { finish_forming(); });
  owner.on("ring.catch_up", [this] { catch_up(); });
  owner.declared_state().add("ring_version", version_);
  owner.declared_state().add("ring_is_closed", is_closed_);
  auto visit_own = [this](state_visitor& visitor) {
    if (links_.condensed().is_planned())
      assume_roster();
    else
      visit_nested(visitor, "roster", roster_);
    visit_value(visitor, "last_result", last_result_);
    visit_nested(visitor, "previous", previous_);
    visit_value(visitor, "is_in_phase", is_in_phase_);
    visit_value(visitor, "is_formed", is_formed_);
    auto catches_up = entry_.has_value();
    visit_value(visitor, "catches_up", catches_up);
    if (catches_up)
      visit_entry_point(visitor,
                        entry_ ? *entry_ : entry_.emplace(entry_point{}));
  };
  owner.declared_state().add_visited("ring_replica", visit_own, never_copied);
}

bool ring_replica::replaces_start() const {
  return entry_ || owner_.is_late_joiner() || !owner_.node().shared_init();
}

void ring_replica::start() {
  is_in_phase_ = !replaces_start();
  if (entry_ && entry_->phase)
    enter_phase();
  enter_ring();
}

void ring_replica::count_operation(const ring_result& result) {
  auto view = owner_.node().view();
  previous_ = version_;
  version_
    = {previous_.terms + roster_.size(), view.value_or(0), roster_.lowest_id()};
  // With elastic membership, keep the result: a crash may prevent other nodes
  // from completing this operation.
  last_result_.reset();
  if (view
      && std::ranges::none_of(result.members, &named_values::has_attachments,
                              &message::values))
    last_result_ = result;
}

void ring_replica::close() {
  is_closed_ = true;
  owner_.hold_computation(true);
}

// -- the roster ---------------------------------------------------------------

void ring_replica::enter_ring() {
  is_formed_ = false;
  entry_.reset();
  owner_.hold_computation(true);
  links_.reset();
  // A node that a network partition keeps off the ring waits for the next view.
  if (links_.is_cut_off())
    return;
  // Phase 1: announce this node's progress around the ring.
  ring_member own{.id = owner_.node().id(),
                  .version = version_,
                  .abstained = operation_ && operation_->abstains(),
                  .edges = std::ssize(owner_.node().out_neighbors())};
  if (is_in_phase_)
    own.stage = operation_ ? ring_member::activity::in_operation
                           : ring_member::activity::between_operations;
  if (auto& condensed = links_.condensed(); condensed.is_active()) {
    assume_roster();
    return condensed.circulate("ring_member", own.to_values(), "ring.formed");
  }
  roster_.members = {own};
  links_.send("ring_member", own.to_values());
  links_.receive("ring_member", "ring.member");
}

/// A condensed ring is formed only once, when all nodes start with the same
/// replica. So its roster is known, and need be neither sent nor saved.
void ring_replica::assume_roster() {
  if (!roster_.members.empty())
    return;
  auto members = links_.condensed().members();
  roster_.members.reserve(members.size());
  for (auto id : members)
    roster_.members.push_back(
      {.id = id, .stage = ring_member::activity::between_operations});
}

void ring_replica::receive_member(const event& result) {
  if (roster_.members.empty())
    throw input_error("invalid snapshot: a ring has no members");
  auto own = roster_.members.front();
  auto member = result.received.empty()
                  ? own
                  : ring_member::from_values(result.received.front().values);
  if (member.id != own.id) {
    // Forward announcements until this node's own has gone around. The roster
    // is then complete, and all nodes draw the same conclusions from it.
    links_.send("ring_member", member.to_values());
    roster_.members.push_back(member);
    links_.receive("ring_member", "ring.member");
  } else if (roster_.is_outdated(own)) {
    // Phase 2: the predecessor sends an update once it is up to date itself.
    links_.receive(replica_message_kind, "ring.replica");
  } else if (roster_.must_start()) {
    // This node is the source of a restart. Take a new version, because a node
    // outside of this ring may still have the old version with the old phase.
    version_ = {version_.terms + 1, owner_.node().view().value_or(0), own.id};
    is_closed_ = is_closed_ && owner_.node().is_last_step();
    entry_ = entry_point{owner_.step()};
    leave_phase();
  } else {
    finish_forming();
  }
}

// -- results and copies -------------------------------------------------------

void ring_replica::visit_model(state_visitor& visitor) {
  auto& node = owner_.node();
  // The names of declared state follow without a prefix.
  visitor.enter("@model");
  visit_value(visitor, "weights", node.parameters().weights());
  if (node.averages_buffers())
    visit_value(visitor, "buffers", node.parameters().buffers());
  visitor.enter("optimizer");
  // An optimizer with state of personal tensors, which never leave their node,
  // is not copied.
  if (!node.optimizer_has_personal_state())
    visit_state_except_lr(visitor, node.optimizer());
  visitor.leave();
  visitor.leave();
}

void ring_replica::visit_entry_point(state_visitor& visitor,
                                     entry_point& entry) {
  visitor.enter("ring_entry");
  visit_value(visitor, "step", entry.step);
  auto has_phase = entry.phase.has_value();
  visit_value(visitor, "has_phase", has_phase);
  if (has_phase)
    (entry.phase ? *entry.phase : entry.phase.emplace())
      .visit_state(visitor, owner_.node());
  visit_value(visitor, "operation", entry.operation);
  visitor.leave();
}

void ring_replica::share_phase(state_visitor& visitor) {
  auto agreed = owner_.node().agreed_percents();
  visit_unless_zero(visitor, "ring_percent", agreed.current);
  visit_unless_zero(visitor, "next_ring_percent", agreed.next);
  if (is_state_reader(visitor)) {
    owner_.node().set_agreed_percents(agreed);
    return visit_entry_point(visitor, entry_.emplace(entry_point{}));
  }
  entry_point own{owner_.node().step()};
  if (is_in_phase_)
    own.phase = owner_.current_phase();
  if (own.phase) {
    // The receiver has other neighbors, so it cannot take over the ring's own
    // waits. It abstains, so that this node's term does not count twice.
    std::erase_if(own.phase->waits, [](const pending_wait& wait) {
      return wait.then.handler.starts_with("ring.");
    });
    if (operation_ && !operation_->is_barrier())
      own.operation = operation_->for_other_node();
  }
  visit_entry_point(visitor, own);
}

void ring_replica::update_successor() {
  const auto& successor = roster_.successor();
  // A successor that is exactly one result behind needs only that result, and
  // keeps its own phase. Any other needs a full copy.
  std::optional<ring_result> lacking;
  if (successor.stage == ring_member::activity::in_operation
      && successor.version == previous_)
    lacking = last_result_;
  state_writer writer;
  visit_value(writer, "ring_result", lacking);
  if (!lacking) {
    visit_model(writer);
    owner_.share_state(writer);
  }
  named_values pieces;
  for (const auto& piece : to_payload_chunks(to_safetensors(writer.contents())))
    pieces.set({std::to_string(pieces.fields().size()), to_tensor(piece)});
  // If the run simulates a larger model, charge the mean at that model's size.
  if (lacking && lacking->mean.defined())
    set_growth(pieces, "ring_result.value.mean",
               owner_.node().growth_of_average(lacking->id.handler_in(owner_),
                                               lacking->mean.numel()));
  links_.send(replica_message_kind, std::move(pieces));
}

void ring_replica::receive_update(const event& result) {
  const auto& update = result.received.at(0);
  std::vector<tensor_payload> pieces;
  for (const auto& piece : update.values.fields())
    pieces.push_back(to_payload(piece.value.cpu()));
  auto name = fmt::format("the replica of node {}", update.from);
  state_reader reader{from_safetensors(bytes_in(pieces), name), name,
                      owner_.weights_handle().device()};
  last_result_.reset();
  visit_value(reader, "ring_result", last_result_);
  if (last_result_) {
    // Only the last result was missing: complete the pending operation with it.
    reader.finish();
    require_same_collective(owner_, operation_.value().id, update.from,
                            last_result_->id);
    previous_ = std::exchange(version_, roster_.source().version);
    if (!owner_.is_finished())
      listener_.on_result(*last_result_);
    return finish_forming();
  }
  // A full copy: adopt the predecessor's state, and then move to its step.
  visit_model(reader);
  reader.accept_any_shape(); // declared state may grow
  owner_.share_state(reader);
  reader.finish();
  if (entry_->step > owner_.step() + 1)
    owner_.node().note(fmt::format(
      "node {} skips from step {} to step {}, which another node of its ring "
      "has reached",
      owner_.node().id(), owner_.step(), entry_->step));
  leave_phase();
}

// -- continuing ---------------------------------------------------------------

void ring_replica::leave_phase() {
  is_in_phase_ = false;
  operation_.reset();
  last_result_.reset();
  links_.cancel_receive(); // a copied wait may have the same id
  owner_.leave_phase("ring.catch_up");
}

/// Advances to the step of a copied replica. It counts one step per event, so
/// that each step is reported.
void ring_replica::catch_up() {
  if (!entry_)
    return; // a later view has taken over
  if (owner_.step() >= entry_->step) {
    enter_phase();
    return finish_forming();
  }
  // The other nodes have taken this step, and at their learning rate.
  owner_.node().count_steps(-1);
  owner_.node().set_agreed_percents(owner_.node().agreed_percents());
  if (owner_.finish_step())
    owner_.after({}, "ring.catch_up");
}

void ring_replica::enter_phase() {
  auto entry = *std::exchange(entry_, std::nullopt);
  if (entry.step < owner_.step())
    owner_.node().repeat_from(entry.step);
  operation_ = std::move(entry.operation);
  is_in_phase_ = entry.phase.has_value();
  if (entry.phase)
    owner_.enter_phase(std::move(*entry.phase));
}

void ring_replica::finish_forming() {
  // Updates spread along the ring, from each current node to its successor.
  if (roster_.is_outdated(roster_.successor()))
    update_successor();
  is_formed_ = true;
  if (!std::exchange(is_in_phase_, true) && !is_closed_)
    owner_.start();
  listener_.on_formed();
  owner_.hold_computation(is_closed_);
}

} // namespace caps
