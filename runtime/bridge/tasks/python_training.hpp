#pragma once

#include "models/training/task.hpp"
#include "runtime/bridge/tasks/executor_pool.hpp"

// Computes a node's gradients and local steps in the Python subprocesses
// (executors) that have loaded the user's task; the other end is
// _executor/steps/training.py.

namespace caps {

/// Implements `task::step_gradient`: computes one step's gradient into
/// `tensors`.
gradient_summary compute_in_executor(python_executor_pool& pool,
                                     gradient_tensors& tensors,
                                     const step_request& request);

/// Implements `task::train`: runs consecutive local steps in one executor. A
/// task's own optimizers step in the executor, on its device. Built-in ones
/// step here, in the memory that both processes share.
void train_in_executor(python_executor_pool& pool,
                       const task_description& model, gradient_tensors& tensors,
                       const training_request& request);

} // namespace caps
