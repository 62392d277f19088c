#pragma once

#include "runtime/engine/plan.hpp"

namespace caps {

/// What one compute thread needs for a run's task.
struct step_profile {
  double gradient_seconds = 0;
  double seconds_per_evaluated_sample = 0;
  /// Memory for activations, other temporaries and a Python worker, in bytes.
  double working_bytes = 0;
  /// The libraries of the Python workers, which all of them share.
  double library_bytes = 0;
};

/// Computes and measures a few gradients and evaluations on one thread.
/// @throws error if the task fails
step_profile probe_step(const run_plan& plan);

} // namespace caps
