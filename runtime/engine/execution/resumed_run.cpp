// Restores a run snapshot (the saved state of all actors, and the messages in
// flight) for `resume`, a fork or a replay, on either clock and in any process.

#include "runtime/engine/execution/resumed_run.hpp"

#include "actors/clock/virtual_clock.hpp"
#include "actors/clock/virtual_scheduler.hpp"
#include "actors/network/network_injector.hpp"
#include "actors/node/messaging/actor_object.hpp"
#include "messages/base/errors.hpp"
#include "models/tensor/state_values.hpp"
#include "runtime/engine/execution/event_sequencer.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/engine/snapshots/sim_snapshotter.hpp"

#include <ATen/ops/empty.h>

#include <caf/send.hpp>

#include <algorithm>
#include <mutex>
#include <utility>

namespace caps {

namespace {

/// Has LibTorch allocate the payloads of restored messages, as it did in the
/// original run. They then wait in the spill file if the run has one.
std::shared_ptr<void> allocate_restored_payload(size_t bytes) {
  auto owner = std::make_shared<at::Tensor>(
    at::empty({static_cast<int64_t>(bytes)}, at::kByte));
  return {owner, owner->data_ptr()};
}

/// Returns the message that a node receives for `pending`.
caf::message message_for(due_delivery pending) {
  if (pending.is_mark())
    return pending.msg.content;
  if (pending.has_message())
    return caf::make_message(std::move(pending.msg));
  if (pending.what == due_delivery::kind::computation)
    return computed_message();
  if (pending.what == due_delivery::kind::crash)
    return caf::make_message(crash_due{pending.crash_at});
  if (pending.what == due_delivery::kind::progress)
    return caf::make_message(pending.notice);
  throw input_error("snapshot field 'what' is out of range");
}

/// Collects the outcome of several concurrent steps. Thread-safe.
class restore_outcome {
public:
  restore_outcome(size_t steps, std::function<void(std::exception_ptr)> on_end)
    : remaining_(steps), on_end_(std::move(on_end)) {}

  /// @param failure null on success
  void add(const std::exception_ptr& failure) {
    std::lock_guard lock{mutex_};
    if (!failure_)
      failure_ = failure;
    if (--remaining_ == 0)
      on_end_(failure_);
  }

private:
  std::mutex mutex_;
  size_t remaining_;
  std::exception_ptr failure_;
  std::function<void(std::exception_ptr)> on_end_;
};

} // namespace

resumed_run::resumed_run(const run_snapshot& state, const run_plan& plan,
                         caf::actor_system& system)
  : state_(state), system_(system),
    restarts_nodes_(!plan.training.disclosures.allows(disclosure::trace)),
    coordinator_(std::make_shared<coordinator_state>()),
    evaluator_(std::make_shared<evaluator_state>()) {
  check_nodes(state, plan.nodes.size());
  payload_allocation_scope payloads{allocate_restored_payload};
  auto run = reader_of_run(state);
  visit_value(run, "now", now_);
  visit_due(run, system, due_);
  if (plan.membership != nullptr)
    membership_ = std::make_shared<membership_record>();
  visit_head(run, system, *coordinator_, *evaluator_, membership_.get(),
             plan.nodes.size());
  // Keep the rest, the simulated network, for `continue_simulation`. `unread_`
  // is thus set only on the virtual clock.
  if (virtual_scheduler::of(system) != nullptr)
    unread_.emplace(std::move(run));
  // The membership actor requests no new tick while it believes that one is
  // pending. Only the virtual clock saves and restores that tick, so in all
  // other cases the actor must forget it.
  auto has_tick = std::ranges::contains(
    due_, due_delivery::kind::membership_tick, &due_delivery::what);
  if (membership_ != nullptr && !(unread_ && has_tick))
    membership_->armed.reset();
  // Time continues from the snapshot.
  coordinator_->started = virtual_start - now_;
  // Finished nodes send no more snapshot markers, so the head must not wait for
  // them.
  for (const auto& planned : plan.nodes)
    if (!coordinator_->running.contains(planned.id)) {
      coordinator_->gate.leave(planned.id);
      evaluator_->gate.leave(planned.id);
    }
  // Read the saved results once now, so that corruption throws here. The
  // coordinator, which emits them later, could not report the error.
  null_observer unused;
  replay_observations(state, system, unused);
}

void resumed_run::install_hooks(coordinator_config& config) const {
  config.from = coordinator_;
  config.on_resume
    = [this, observer = config.observer] { report_history(*observer); };
}

void resumed_run::install_hooks(evaluator_config& config) const {
  config.from = evaluator_;
}

void resumed_run::install_hooks(membership_config& config) const {
  config.from = membership_;
}

void resumed_run::report_history(run_observer& observer) const {
  replay_observations(state_, system_, observer);
  for (node_id id = 0; id < std::ssize(state_.nodes); ++id)
    if (has_state_of(id))
      observer.notify(
        step_progress{id, step_in(state_.nodes[static_cast<size_t>(id)])});
  for (auto [id, count] : coordinator_->steps)
    observer.notify(steps_taken{static_cast<node_id>(id), count,
                                coordinator_->first_steps[id]});
  observer.notify(run_resumed{});
}

void resumed_run::restore_nodes(
  const std::vector<node_handle>& nodes, event_sink* events,
  const std::function<void(std::exception_ptr)>& on_restored) {
  // Wait for each node, and for the deliveries at the end of this function.
  auto outcome
    = std::make_shared<restore_outcome>(nodes.size() + 1, on_restored);
  auto restore_node = [this, events, outcome](node& restored) {
    std::exception_ptr failure;
    try {
      payload_allocation_scope payloads{allocate_restored_payload};
      restore(restored, state_);
      if (events != nullptr)
        for (const auto& from : restored.in_neighbors())
          if (!coordinator_->running.contains(from.id))
            events->end_edge(from.id, restored.id());
    } catch (...) {
      failure = std::current_exception();
    }
    // Buffer incoming messages until the run starts.
    restored.pause();
    outcome->add(failure);
  };
  for (const auto& local : nodes)
    caf::anon_send(local.handle, node_visit{restore_node});
  // A paused node handles this signal first when the run continues.
  for (const auto& local : nodes)
    if (const auto& saved = state_.nodes[static_cast<size_t>(local.id)];
        restarts_nodes_ && saved != absent_node_state)
      caf::anon_send(local.handle,
                     start_training{.elapsed = (now_ - virtual_start).count(),
                                    .step = step_in(saved)});
  if (virtual_scheduler::of(system_) == nullptr) {
    for (auto& pending : std::exchange(due_, {})) {
      auto to
        = std::ranges::lower_bound(nodes, pending.to, {}, &node_handle::id);
      if (to != nodes.end() && to->id == pending.to)
        deliver(std::move(pending), to->handle, events);
    }
  }
  outcome->add(nullptr); // new messages must not overtake the restored ones
}

void resumed_run::continue_simulation(const actor_handles& actors,
                                      const std::vector<node_handle>& nodes,
                                      event_sequencer* sequencer) {
  auto& scheduler = *virtual_scheduler::of(system_);
  std::exception_ptr failure;
  restore_nodes(nodes, nullptr,
                [&](const std::exception_ptr& x) { failure = x; });
  // This also starts the delay injectors of links that the nodes have added.
  scheduler.run_ready();
  if (failure)
    std::rethrow_exception(failure);
  // With the nodes' links in place, restore the time and the simulated network.
  scheduler.clock().now(virtual_clock::time_point{now_});
  visit_network(*unread_, actors);
  unread_->finish();
  unread_.reset();
  if (sequencer != nullptr)
    for (const auto& [id, handle] : actors.nodes->actors())
      actor_object<node>(handle).clear_edges();
  evaluator_.reset(); // it may hold the parameters of all nodes
  // Starting would readmit the nodes whose process was down. They must wait
  // for the end of the sequencer's events (`readmit_absent_nodes`).
  if (actors.membership)
    membership_of(actors).unreachable.clear();
  caf::anon_send(actors.coordinator, start_training{});
  scheduler.run_ready();
  if (actors.membership)
    membership_of(actors).unreachable = membership_->unreachable;
  for (auto& pending : std::exchange(due_, {}))
    if (sequencer == nullptr || !sequencer->take_over(pending))
      schedule(std::move(pending), actors);
  actor_object<network_injector>(actors.network).arm();
}

void resumed_run::deliver(due_delivery pending, const caf::actor& to,
                          event_sink* events) const {
  auto left = pending.time - now_;
  // The message may still be in flight at the next snapshot.
  if (events != nullptr && pending.has_message() && !pending.is_mark())
    events->take(pending.to, pending.msg,
                 pending.time - virtual_start
                   - std::chrono::nanoseconds{pending.msg.origin.sent});
  if (left.count() > 0 && pending.what != due_delivery::kind::computation)
    caf::delayed_anon_send(to, left, message_for(std::move(pending)));
  else
    caf::anon_send(to, message_for(std::move(pending)));
}

void resumed_run::schedule(due_delivery pending,
                           const actor_handles& actors) const {
  auto& clock = virtual_scheduler::of(system_)->clock();
  auto& network = actor_object<network_injector>(actors.network);
  auto time = pending.time;
  if (pending.what == due_delivery::kind::membership_tick
      && actors.membership) {
    schedule_on_clock(clock, time, actors.membership,
                      caf::make_message(caf::tick_atom::value));
    return;
  }
  if (pending.what == due_delivery::kind::network_tick) {
    network.schedule_tick(time);
    return;
  }
  if (pending.what == due_delivery::kind::progress && pending.to == no_node)
    return schedule_on_clock(clock, time, actors.network, message_for(pending));
  auto to = actors.nodes->find(pending.to);
  if (!to)
    throw input_error("snapshot field 'to' is out of range");
  if (auto ticket = pending.ticket;
      pending.what == due_delivery::kind::transfer)
    network.held().insert(
      {ticket, {to, message_for(std::move(pending)), time - now_}});
  else
    schedule_on_clock(clock, time, to, message_for(std::move(pending)));
}

} // namespace caps
