#pragma once

#include "models/training/task.hpp"
#include "runtime/scenario/scenario.hpp"

// Loads a user's PyTorch model, data and loss (a task) in Python subprocesses,
// which then compute its gradients and evaluations for all nodes.

namespace caps {

/// Starts a subprocess for `task.python`. The samples stay there, so the
/// returned datasets have sizes and labels but do not support `gather`.
/// @param has_other_seed see `task_wire::holdout_checks`
/// @throws input_error with the traceback if the task cannot be loaded
loaded_task start_python_task(const scenario& scenario, bool has_other_seed);

} // namespace caps
