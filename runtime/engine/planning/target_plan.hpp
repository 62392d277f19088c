#pragma once

#include "runtime/engine/planning/plan.hpp"

// Plans [target]: the nodes train a small proxy model, while the simulation
// charges the time and traffic of a large target model.

namespace caps {

/// If `target.timing_only` is set, replaces the model with one that computes no
/// real gradients, and drops the test data.
/// @throws input_error if the scenario needs the values of gradients or losses
void plan_timing_only(run_plan& plan, const source_map& locations);

/// Sets the target and the projection of `plan.training`, if the scenario has a
/// target. The projection scales each message up to the target's size.
/// @param whole_tensors whether the servers' slices end at tensor boundaries
/// @throws input_error if the run cannot be projected
void plan_target(run_plan& plan, bool whole_tensors,
                 const source_map& locations);

} // namespace caps
