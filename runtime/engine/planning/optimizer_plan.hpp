#pragma once

#include "runtime/engine/planning/plan.hpp"

// Combines the optimizers and schedulers of a Python task with the scenario.

namespace caps {

/// Replaces the scenario's optimizers and schedule in `plan.training` by those
/// in `plan.optimizers`.
/// @pre the nodes are planned
/// @throws input_error if the protocol or other keys conflict with them, or
///   with the task's own training step
void adopt_task_optimizers(run_plan& plan, const source_map& locations);

/// @throws input_error if the protocol would clip the gradient without its
///   personal tensors
void check_clipping(const run_plan& plan, const source_map& locations);

/// @throws input_error if a schedule counts percent without
///   `training.duration`, or needs a number of steps with it
void check_schedule_unit(const run_plan& plan, const source_map& locations);

} // namespace caps
