// The actor that delays, drops and duplicates the messages of one link. A node
// spawns one for each outgoing link that is not ideal. If a message also
// crosses the simulated network, it arrives as a `transfer`: this actor then
// only draws its delays and faults, and the network's actor applies them.

#include "actors/links/delay_injector.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "actors/network/transfer_progress.hpp"

#include <caf/actor_clock.hpp>
#include <caf/send.hpp>

#include <map>
#include <memory>
#include <utility>

namespace caps {

namespace {

using injector_pointer
  = delay_injector_actor::stateful_pointer<delay_injector_state>;

void deliver(injector_pointer self, const envelope& message,
             link_traffic::duration delay) {
  auto destination
    = caf::actor_cast<caf::strong_actor_ptr>(message.destination);
  auto element = caf::make_mailbox_element(
    self->current_sender(), caf::make_message_id(), {}, message.content);
  // A zero-delay timer would let later messages overtake this one.
  if (delay.count() == 0)
    destination->enqueue(std::move(element), self->context());
  else
    self->clock().schedule_message(self->clock().now() + delay,
                                   std::move(destination), std::move(element));
}

/// Delivers a link's messages. On the real clock, it also remembers those that
/// are still delayed, so that a stopped run need not wait for them.
class delayed_messages {
public:
  void add(injector_pointer self, const envelope& message,
           link_traffic::duration delay) {
    deliver(self, message, delay);
    if (virtual_scheduler::of(self->system()) != nullptr)
      return;
    auto now = self->clock().now();
    by_arrival_.erase(by_arrival_.begin(), by_arrival_.lower_bound(now));
    by_arrival_.emplace(now + delay, message);
  }

  /// Delivers them now. Their timers cannot be canceled, but these later copies
  /// reach only nodes that have stopped.
  void flush(injector_pointer self) {
    auto now = self->clock().now();
    // Use a timer too. The clock may be late with the messages that are already
    // due, and a snapshot's marker must not overtake those.
    for (const auto& [arrival, message] : std::exchange(by_arrival_, {}))
      if (arrival >= now)
        deliver(self, message, link_traffic::duration{1});
  }

private:
  std::multimap<caf::actor_clock::time_point, envelope> by_arrival_;
};

/// Schedules the notices for a message that was sent at `now`, up to the time
/// at which its last byte has left.
void report_progress(injector_pointer self, const caf::actor& to, node_id from,
                     link_traffic::duration now,
                     link_traffic::duration interval) {
  auto total = self->state.traffic->queueing_delay(now);
  for (link_traffic::duration age{0}; total >= interval && age < total;) {
    auto lasts = std::min(notice_duration(age, interval), total - age);
    deliver(self, {to, caf::make_message(transfer_progress{{from}, lasts})},
            age);
    age += lasts;
  }
}

} // namespace

delay_injector_actor::behavior_type
delay_injector(injector_pointer self, const link_traffic& traffic, node_id from,
               link_traffic::duration progress_interval) {
  // A snapshot may have been restored into the state before the actor starts.
  if (!self->state.traffic)
    self->state.traffic = traffic;
  auto delayed = std::make_shared<delayed_messages>();
  return {
    [=](const envelope& message) {
      auto now = self->clock().now().time_since_epoch();
      if (message.is_mark)
        return deliver(self, message, self->state.traffic->queueing_delay(now));
      auto outcome
        = self->state.traffic->send(now, message.bytes, message.may_be_lost);
      for (size_t i = 0; i < outcome.copies; ++i)
        delayed->add(self, message, outcome.delays[i]);
      if (outcome.copies > 0)
        report_progress(self, message.destination, from, now,
                        progress_interval);
    },
    [=](transfer& message, size_t bytes, bool may_be_lost,
        const caf::actor& network) {
      auto now = self->clock().now().time_since_epoch();
      self->state.traffic->apply_to(message, now, bytes, may_be_lost);
      if (message.outcome.copies > 0 && !message.request.is_mark)
        report_progress(self, message.destination, from, now,
                        progress_interval);
      caf::anon_send(network, std::move(message));
    },
    [=](transfer& control, const caf::actor& network) {
      if (!network && control.content.match_elements<caf::flush_atom>())
        return delayed->flush(self);
      const auto& link = *self->state.traffic;
      auto queued = link.queueing_delay(self->clock().now().time_since_epoch());
      // An earlier message's timer was set a moment after its delay was drawn.
      auto delay = link.longest_delay() + std::chrono::milliseconds{10};
      if (!network)
        return delayed->add(self, {control.destination, control.content},
                            queued + delay);
      control.request.edge_time = queued;
      control.outcome.delays[0] = delay;
      caf::anon_send(network, std::move(control));
    },
    [self](const link_model& model) { self->state.traffic->change(model); },
  };
}

} // namespace caps
