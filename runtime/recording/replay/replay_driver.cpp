// Drives the nodes of every re-execution: verification, the debugger, forks
// and resumed runs. The driver numbers the events, and applies a
// fork's changed settings between them. While `held_` is set, it also
// intercepts all messages, timers and gradients, so that `execute` can deliver
// them in the recorded order. `release` hands the pending ones back, for the
// virtual clock.

#include "runtime/recording/replay/replay_driver.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "actors/node/node.hpp"
#include "runtime/engine/planning/scenario_change.hpp"

#include <utility>

namespace caps {

replay_driver::replay_driver(std::shared_ptr<const change_schedule> changes,
                             options config)
  : changes_(std::move(changes)), options_(std::move(config)) {}

void replay_driver::attach(node_environment& environment) {
  environment_ = &environment;
  environment.events = this;
  if (changes_ && position_ == 0)
    changes_->after(0, environment);
}

compute_service& replay_driver::wrap_compute(compute_service& inner) {
  compute_ = &inner;
  return *this;
}

void replay_driver::seek(int64_t sequence) {
  position_ = sequence;
  if (changes_ && environment_ != nullptr)
    changes_->up_to(position_, *environment_);
}

std::optional<divergence> replay_driver::execute(const event_row& recorded,
                                                 node_directory& nodes) {
  if (auto problem = held_->deliver(recorded, nodes); !problem.empty())
    return divergence{recorded, std::nullopt, {problem}};
  // `end` clears `expected_`. If it is still set after the scheduler has run,
  // the node has not handled the message.
  expected_ = recorded;
  virtual_scheduler::of(nodes.find(recorded.destination).home_system())
    ->run_ready();
  if (std::exchange(expected_, std::nullopt))
    return divergence{
      recorded, std::nullopt, {"the node no longer accepts this message"}};
  return std::exchange(outcome_, std::nullopt);
}

pending_deliveries replay_driver::release() {
  return *std::exchange(held_, std::nullopt);
}

event_ticket replay_driver::next_ticket(int64_t time) {
  // While deliveries are held, events keep their recorded numbers. Otherwise
  // they are counted, and the first one sets the time origin.
  if (held_)
    return {expected_ ? expected_->sequence : position_, time - time_origin_};
  if (position_ == 0)
    time_origin_ = time;
  return {position_ + 1, time - time_origin_};
}

event_ticket replay_driver::begin(const event_begin& reported) {
  auto event = reported;
  // A node's behavior may depend on the time, so it must see the recorded one.
  if (expected_)
    event.time = virtual_start.count() + expected_->time;
  auto ticket = options_.recorder != nullptr ? options_.recorder->begin(event)
                                             : next_ticket(event.time);
  position_ = ticket.sequence;
  return ticket;
}

void replay_driver::end(const event_end& event) {
  if (options_.recorder != nullptr)
    options_.recorder->end(event);
  if (changes_)
    changes_->after(event.ticket.sequence, *environment_);
  if (auto recorded = std::exchange(expected_, std::nullopt))
    outcome_ = compare_event(*recorded, event);
  if (options_.on_event)
    options_.on_event(event);
}

void replay_driver::note(node_id id, const event_ticket& event, bool failure,
                         const std::string& text) {
  if (options_.recorder != nullptr)
    options_.recorder->note(id, event, failure, text);
}

std::optional<snapshot_frequency> replay_driver::snapshots() const {
  return options_.recorder != nullptr ? options_.recorder->snapshots()
                                      : options_.snapshots;
}

run_snapshot_times replay_driver::run_snapshots() const {
  return options_.recorder != nullptr && !held_
           ? options_.recorder->run_snapshots()
           : run_snapshot_times::never;
}

bool replay_driver::wants_run_snapshot() const {
  return run_snapshots() != run_snapshot_times::never
         && options_.recorder->wants_run_snapshot();
}

void replay_driver::add_run_snapshot(run_snapshot snapshot) {
  options_.recorder->add_run_snapshot(std::move(snapshot));
}

bool replay_driver::take(node_id to, const observed_message& message,
                         std::chrono::nanoseconds delay) {
  if (held_)
    held_->take(to, message, delay);
  return held_.has_value();
}

compute_service::completion replay_driver::begin(caf::scheduled_actor* self,
                                                 const cost& step_cost) {
  if (!held_)
    return compute_->begin(self, step_cost);
  // The gradient is delivered by its recorded event. The modeled end time
  // matters only if it is still pending at `release`.
  auto started = expected_ ? expected_->time : 0;
  held_->computations[dynamic_cast<node&>(*self).id()]
    = started + (step_cost.step_time + step_cost.delay).count();
  return {};
}

} // namespace caps
