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

/// An optimizer that a task brings in place of the scenario's.
struct task_optimizer {
  /// Such as "AdamW with LambdaLR".
  std::string name{};
  /// Size of the state, in parameter vectors.
  double state_vectors = 0;
  /// Whether the update of one tensor depends on others, as through a global
  /// norm. It then cannot be split into optimizers for parts of the model.
  bool couples_tensors = false;
  /// What one step of its scheduler stands for; unset if it has none.
  std::optional<schedule_unit> unit{};
  /// Returns it for a run of `length` scheduler steps.
  /// @throws input_error if the scheduler fails within them
  std::function<scheduled_optimizer(int64_t length)> for_length{};
  /// The highest initial momentum of a torch.optim.SGD in it; 0 without one.
  double sgd_momentum = 0;
};

struct task_optimizers {
  /// Replaces [optimizer].
  std::optional<task_optimizer> inner{};
  /// Replaces the protocol's outer or server optimizer.
  std::optional<task_optimizer> outer{};
};

} // namespace caps
