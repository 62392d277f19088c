// Tells a node when its gradient computation ends on the virtual clock. That
// time is modeled, and does not depend on how long the thread pool really
// takes.

#include "runtime/engine/execution/virtual_compute.hpp"

#include <caf/actor_clock.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/scheduled_actor.hpp>

namespace caps {

/// Returns no completion callback, because the clock notifies the node.
compute_service::completion virtual_compute::begin(caf::scheduled_actor* self,
                                                   const cost& step_cost) {
  auto& clock = self->clock();
  clock.schedule_message(clock.now() + step_cost.step_time + step_cost.delay,
                         caf::strong_actor_ptr{self->ctrl()},
                         caf::make_mailbox_element(nullptr,
                                                   caf::make_message_id(), {},
                                                   computed_message()));
  return {};
}

} // namespace caps
