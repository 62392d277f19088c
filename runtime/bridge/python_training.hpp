#pragma once

#include "models/training/task.hpp"
#include "runtime/bridge/executor_pool.hpp"

// The training requests of a Python task; the other end is
// _executor/tasks/training.py.

namespace caps {

/// Implements `task::step_gradient`.
gradient_summary compute_in_executor(python_executor_pool& pool,
                                     gradient_tensors& tensors,
                                     const step_request& request);

/// Implements `task::train`. A task's own optimizers step in the executor, on
/// its device. Built-in ones step here, in the memory that both processes
/// share.
void train_in_executor(python_executor_pool& pool,
                       const task_description& model, gradient_tensors& tensors,
                       const training_request& request);

} // namespace caps
