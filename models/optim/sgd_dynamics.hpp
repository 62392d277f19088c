#pragma once

#include <cstdint>

namespace caps {

/// How an optimizer moves whose steps are linear in the gradients, such as SGD.
/// These numbers decide how much staleness it tolerates.
struct sgd_dynamics {
  double learning_rate = 0;
  double momentum = 0;
  /// The number of steps that add up to one step with momentum.
  int64_t delay = 1;
};

} // namespace caps
