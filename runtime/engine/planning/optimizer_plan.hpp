#pragma once

#include "runtime/engine/planning/plan.hpp"

// Combines the optimizers and schedulers of a Python task with the scenario,
// during planning. The checks of clipping and of the schedule also apply to
// built-in models.

namespace caps {

/// Replaces the scenario's optimizers and schedule in `plan.training` by those
/// in `plan.optimizers`.
/// @pre the nodes are planned
/// @throws input_error if the protocol or other keys conflict with them, or
///   with the task's own training step
void adopt_task_optimizers(run_plan& plan, const source_map& locations);

/// @throws input_error if `protocol.max_grad_norm` is set for a model with
///   personal tensors. Nodes never share those, so they are not part of the
///   averaged gradient that this key clips.
void check_clipping(const run_plan& plan, const source_map& locations);

/// @throws input_error if the schedule counts percent of `training.duration`,
///   which is not set. Also if that key is set, and a schedule that needs the
///   run's length counts steps or epochs. Schedules that need no length may use
///   any unit.
void check_schedule_unit(const run_plan& plan, const source_map& locations);

} // namespace caps
