#pragma once

#include "runtime/engine/planning/plan.hpp"

// Plans which nodes take part in a run and when they fail. With fixed
// membership, a crashed node is gone for good. With elastic membership, nodes
// may also leave, join and restart, and each change makes a new membership
// view.

namespace caps {

/// Makes the membership of a multi-process run elastic, unless the scenario
/// decides it. Keeps it fixed, with a warning, if the protocol or a setting may
/// not support that.
void default_to_elastic_membership(loaded_scenario& loaded);

/// Adds faults and membership to the plan. With static membership, sets the
/// crash times. Otherwise, builds the membership rules and the edges of the
/// initial view.
/// @throws input_error with the source location of an invalid key
void plan_membership(run_plan& plan, const source_map& locations);

} // namespace caps
