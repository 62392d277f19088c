// Saves and restores the work that a node has not yet reported.

#include "actors/node/work_tracker.hpp"

#include "actors/node/serialized_state.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

namespace caps {

void work_tracker::visit_state(state_visitor& visitor,
                               caf::actor_system& system) {
  if (is_state_reader(visitor))
    *this = {};
  else if (!has_report() && pending_time_.count() == 0)
    return;
  visit_added(visitor, "unreported_work", [&] {
    visit_serialized(system, visitor, "report", report_);
    visit_value(visitor, "pending_time", pending_time_);
  });
}

} // namespace caps
