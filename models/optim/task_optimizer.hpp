// Describes the optimizers and learning rate schedulers that a Python task
// defines in place of the scenario's.

#pragma once

#include "models/optim/optimizer.hpp"
#include "models/optim/schedule.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace caps {

/// An optimizer with the learning rate schedule that belongs to it, if any.
struct scheduled_optimizer {
  std::shared_ptr<const optimizer_factory> rule;
  std::optional<schedule> rates{};

  /// Creates an optimizer that applies `rates` itself, at the `position()` of
  /// each step. Its `learning_rate` stays the base rate.
  std::unique_ptr<optimizer>
  make_self_scheduling(std::shared_ptr<const parameter_layout> layout,
                       at::TensorOptions tensor_options,
                       std::function<int64_t()> position) const;
};

/// Describes an optimizer that a Python task defines. It replaces the optimizer
/// that the scenario configures.
struct task_optimizer {
  /// Such as "AdamW with LambdaLR".
  std::string name{};
  /// Size of the state, in parameter vectors.
  double state_vectors = 0;
  /// Whether the update of one tensor depends on others, as through a global
  /// norm. It then cannot be split into optimizers for parts of the model.
  bool couples_tensors = false;
  /// The unit of progress by which the task's scheduler advances; unset if
  /// there is no scheduler.
  std::optional<schedule_unit> unit{};
  /// Returns the optimizer and its schedule for a run of `length` scheduler
  /// steps.
  /// @throws input_error if the scheduler fails within these steps
  std::function<scheduled_optimizer(int64_t length)> for_length{};
  /// The highest initial momentum of the task's torch.optim.SGD optimizers; 0
  /// if it uses none.
  double sgd_momentum = 0;
};

/// The optimizers that a task defines, if any.
struct task_optimizers {
  /// Replaces [optimizer].
  std::optional<task_optimizer> inner{};
  /// Replaces the protocol's outer or server optimizer.
  std::optional<task_optimizer> outer{};
};

} // namespace caps
