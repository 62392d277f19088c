#pragma once

#include "runtime/engine/plan.hpp"

namespace caps {

/// Adds faults and membership to the plan. With static membership, sets the
/// crash times. Otherwise, builds the membership rules and the edges of the
/// initial view.
/// @throws input_error with the source location of an invalid key
void plan_membership(run_plan& plan, const source_map& places);

} // namespace caps
