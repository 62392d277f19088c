// Accesses the state of a simulation's actors directly, while all of them are
// idle. That serves to take run snapshots, which `resumed_run` restores, to
// start a replay, and to apply the new faults and network of a fork.

#include "runtime/engine/snapshots/sim_snapshotter.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "actors/coordination/coordinator.hpp"
#include "actors/evaluation/evaluation_queue.hpp"
#include "actors/evaluation/evaluator.hpp"
#include "actors/network/network_injector.hpp"
#include "actors/node/messaging/actor_object.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"
#include "runtime/engine/snapshots/snapshot_storage.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>

#include <caf/actor_system.hpp>
#include <ranges>
#include <type_traits>
#include <utility>

namespace caps {

namespace {

/// Returns the state of an actor whose self pointer has type `Pointer`.
template <class Pointer>
auto& state_of(const caf::actor& handle) {
  return actor_object<std::remove_pointer_t<Pointer>>(handle).state;
}

coordinator_state& coordinator_of(const actor_handles& actors) {
  using pointer = coordinator_actor::stateful_pointer<coordinator_state>;
  return state_of<pointer>(actors.coordinator);
}

evaluator_state& evaluator_of(const actor_handles& actors) {
  using pointer = evaluator_actor::stateful_pointer<evaluator_state>;
  return state_of<pointer>(actors.evaluator);
}

/// Returns the nodes that have an actor, by ascending id.
auto nodes_of(const actor_handles& actors) {
  return actors.nodes->actors() | std::views::values
         | std::views::transform(actor_object<node, caf::actor>);
}

/// Returns a message, timer or flow mark in the form in which it is saved, and
/// nothing for other content.
template <class Content>
std::optional<observed_message> saved_form(const Content& content) {
  if (content.template match_elements<observed_message>())
    return content.template get_as<observed_message>(0);
  if (content.template match_elements<flow_mark>())
    return observed_message{
      caf::make_message(content.template get_as<flow_mark>(0)), {}};
  return std::nullopt;
}

} // namespace

membership_state& membership_of(const actor_handles& actors) {
  using pointer = membership_actor::stateful_pointer<membership_state>;
  return state_of<pointer>(actors.membership);
}

void visit_network(state_visitor& visitor, const actor_handles& actors) {
  visitor.enter("links");
  for (auto& sender : nodes_of(actors)) {
    visitor.enter(fmt::format("of {}", sender.id()));
    sender.visit_links(visitor);
    visitor.leave();
  }
  visitor.leave();
  // Snapshots of real-clock runs lack the network.
  visit_added(visitor, "network", [&] {
    actor_object<network_injector>(actors.network).visit_state(visitor);
  });
}

sim_snapshotter::sim_snapshotter(const actor_handles& actors,
                                 caf::actor_system& system,
                                 virtual_clock& clock)
  : actors_(actors), system_(system), clock_(clock) {}

network_injector& sim_snapshotter::network() const {
  return actor_object<network_injector>(actors_.network);
}

std::optional<run_snapshot>
sim_snapshotter::capture(observation_log& observed) {
  // A change in progress is not part of the saved state, so wait until it is
  // over.
  if (coordinator_of(actors_).phase != run_phase::training
      || !network().is_settled()
      || (actors_.membership && !membership_of(actors_).is_settled()))
    return std::nullopt;
  for (const auto& saved : nodes_of(actors_))
    if (!saved.is_config_current() || !saved.is_settled())
      return std::nullopt;
  auto due = deliveries();
  if (!due)
    return std::nullopt;
  // Save the global state, then the results since the last snapshot, then the
  // nodes.
  run_snapshot result;
  result.nodes.resize(static_cast<size_t>(actors_.nodes->size()));
  snapshot_writer run;
  auto now = clock_.now().time_since_epoch();
  visit_value(run, "now", now);
  visit_due(run, system_, *due);
  visit_network(run, actors_);
  visit_head(run, system_, coordinator_of(actors_), evaluator_of(actors_),
             actors_.membership ? &membership_of(actors_) : nullptr,
             result.nodes.size());
  result.run = to_snapshot_bytes(run.contents());
  state_writer measured;
  observed.visit_state(measured, system_);
  result.observed.push_back(to_safetensors(measured.contents()));
  for (auto& saved : nodes_of(actors_)) {
    snapshot_writer writer;
    saved.visit_state(writer);
    result.nodes[static_cast<size_t>(saved.id())]
      = to_snapshot_bytes(writer.contents());
  }
  observed.clear();
  return result;
}

void sim_snapshotter::save_models() {
  auto& queue = actor_object<evaluation_queue>(actors_.evaluation_queue);
  for (auto& saved : nodes_of(actors_))
    queue.save(saved.current_model());
}

void sim_snapshotter::begin(run_observer& observer) {
  coordinator_of(actors_).started = clock_.now().time_since_epoch();
  observer.notify(run_started{});
  observer.notify(work_report{});
  if (actors_.membership)
    membership_of(actors_).start(actors_.coordinator, {});
  virtual_scheduler::of(system_)->run_ready();
}

void sim_snapshotter::readmit_absent_nodes() {
  if (!actors_.membership)
    return;
  process_rejoined all;
  for (const auto& [id, absence] : membership_of(actors_).unreachable)
    all.nodes.push_back(id);
  caf::anon_send(actors_.membership, std::move(all));
}

void sim_snapshotter::change_faults(
  const std::shared_ptr<const membership_rules>& rules) {
  if (rules == nullptr || rules == membership_of(actors_).config.rules)
    return;
  auto& state = membership_of(actors_);
  state.config.rules = rules;
  state.faults.emplace(rules->faults, state.config.seed);
  state.injected_faults = 0;
  state.arm();
}

void sim_snapshotter::change_crash_times(const node_environment& environment) {
  if (handled_config_ == environment.updated_config)
    return;
  handled_config_ = environment.updated_config;
  for (const auto& changed : *handled_config_)
    if (changed.crash_at)
      actors_.nodes->get(changed.id);
  virtual_scheduler::of(system_)->run_ready(); // start these on-demand clients
  // A node adopts its other settings at its next event, but the crash may be
  // due earlier.
  for (auto& changed : nodes_of(actors_))
    changed.schedule_crash(clock_.now().time_since_epoch() - virtual_start);
}

void sim_snapshotter::change_network(
  const std::shared_ptr<const network_topology>& next,
  node_environment& environment) {
  if (next == environment.network || !network().is_settled())
    return;
  environment.network = next;
  network().change(next);
}

std::optional<std::vector<due_delivery>> sim_snapshotter::deliveries() const {
  std::vector<due_delivery> result;
  // What a node holds back for a full edge is delivered, and held, again.
  for (const auto& waiting : nodes_of(actors_))
    for (const auto& held : waiting.held_by_backpressure())
      result.push_back({.time = clock_.now().time_since_epoch(),
                        .to = waiting.id(),
                        .what = held.match_elements<computed>()
                                  ? due_delivery::kind::computation
                                  : due_delivery::kind::message,
                        .msg = saved_form(held).value_or(observed_message{})});
  for (const auto* event : clock_.pending_deliveries()) {
    auto pending = delivery_of(*event);
    if (!pending)
      return std::nullopt;
    result.push_back(std::move(*pending));
  }
  // Messages that are still being transferred are not on the clock yet, because
  // their arrival times depend on later traffic.
  for (const auto& [ticket, held] : network().held()) {
    auto message = saved_form(held.content);
    if (!message)
      return std::nullopt;
    result.push_back({.time = clock_.now().time_since_epoch() + held.delay,
                      .to = actor_object<node>(held.destination).id(),
                      .what = due_delivery::kind::transfer,
                      .msg = std::move(*message),
                      .ticket = ticket});
  }
  return result;
}

std::optional<due_delivery>
sim_snapshotter::delivery_of(const virtual_clock::delivery& scheduled) const {
  due_delivery result;
  result.time = scheduled.due.time_since_epoch();
  if (actors_.membership && scheduled.to->id() == actors_.membership.id()) {
    result.what = due_delivery::kind::membership_tick;
    return result;
  }
  const auto& content = scheduled.element->content();
  auto is_notice = content.match_elements<transfer_progress>();
  if (scheduled.to->id() == actors_.network.id()) {
    result.what = is_notice ? due_delivery::kind::progress
                            : due_delivery::kind::network_tick;
    return result;
  }
  auto to = dynamic_cast<const node*>(scheduled.to->get());
  if (to == nullptr)
    return std::nullopt;
  result.to = to->id();
  if (auto message = saved_form(content)) {
    result.msg = std::move(*message);
  } else if (is_notice) {
    result.what = due_delivery::kind::progress;
    result.notice = content.get_as<transfer_progress>(0);
  } else if (content.match_elements<computed>()) {
    result.what = due_delivery::kind::computation;
  } else if (content.match_elements<crash_due>()) {
    result.what = due_delivery::kind::crash;
    result.crash_at = content.get_as<crash_due>(0).at;
  } else {
    return std::nullopt;
  }
  return result;
}

void schedule_on_clock(virtual_clock& clock, std::chrono::nanoseconds time,
                       const caf::actor& to, caf::message content) {
  auto receiver = caf::actor_cast<caf::strong_actor_ptr>(to);
  clock.schedule_message(virtual_clock::time_point{time}, receiver,
                         caf::make_mailbox_element(receiver,
                                                   caf::make_message_id(), {},
                                                   std::move(content)));
}

} // namespace caps
