// The CAF scheduler of simulations. It runs all actors on the calling thread,
// one message at a time, so the order of events is the same in every execution.

#include "actors/clock/virtual_scheduler.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>

#include <string>

namespace caps {

virtual_scheduler* virtual_scheduler::of(caf::actor_system& system) {
  return dynamic_cast<virtual_scheduler*>(&system.scheduler());
}

caf::actor_system::module* virtual_scheduler::make(caf::actor_system& system,
                                                   caf::detail::type_list<>) {
  return new virtual_scheduler{system}; // owned by the system
}

bool virtual_scheduler::run_one() {
  if (ready_.empty())
    return false;
  auto next = ready_.front();
  ready_.pop_front();
  // An actor with more messages stays at the front of the queue.
  if (next->resume(&thread_, /*max_throughput=*/1)
      == caf::resumable::resume_later)
    ready_.push_front(next);
  else
    caf::intrusive_ptr_release(next);
  return true;
}

void virtual_scheduler::run_ready() {
  while (run_one())
    ;
}

void virtual_scheduler::start() {
  // After an exception, some actors may still be alive. No other thread would
  // run them, so the actor system must not wait for them at shutdown.
  system().await_actors_before_shutdown(false);
  // CAF needs a printer actor. This one discards all output.
  utility_actors_[printer_id] = system().spawn<caf::hidden + caf::lazy_init>(
    [](caf::event_based_actor* self) -> caf::behavior {
      self->set_default_handler(caf::drop);
      return {[](caf::add_atom, caf::actor_id, const std::string&) {}};
    });
}

void virtual_scheduler::stop() {
  caf::anon_send_exit(printer(), caf::exit_reason::user_shutdown);
  run_ready();
  clock_.cancel_all();
  run_ready();
}

} // namespace caps
