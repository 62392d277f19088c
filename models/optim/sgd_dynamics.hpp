#pragma once

#include <cstdint>

namespace caps {

/// The hyperparameters of an SGD-like optimizer, whose steps are linear in the
/// gradients. They determine how stale its gradients may be, so the runtime
/// uses them to warn of unstable settings.
struct sgd_dynamics {
  double learning_rate = 0;
  double momentum = 0;
  /// The number of steps that add up to one step with momentum.
  int64_t delay = 1;
};

} // namespace caps
