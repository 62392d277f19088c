#pragma once

#include "runtime/recording/debugger/diagnosis/gradient_history.hpp"
#include "runtime/recording/format/node_states.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// Experiments on re-executed gradients that tell causes apart. Errors of the
// re-execution propagate.

namespace caps {

/// Whether the batch or the parameters made a gradient abnormal.
struct batch_experiment {
  std::vector<int64_t> batch;
  std::string layer;
  /// The position of a normal gradient, and the result of its batch at the
  /// abnormal gradient's parameters.
  std::optional<size_t> control{};
  batch_result control_result{};
  bool is_batch_at_fault = false;
  /// The samples that are abnormal on their own, and whether the batch is
  /// normal without them. The search stops after a few.
  std::vector<int64_t> samples{};
  std::optional<batch_result> result_without_samples{};
  /// See `replayed_gradient::describe`; for the first of `samples`.
  std::string description{};
};

/// Swaps the batches of the gradient at `position` and of a normal one. If the
/// anomaly follows the batch, finds its samples by bisection.
/// @param buffer_limit the magnitude above which buffers are abnormal, or 0
batch_experiment examine_batch(const gradient_history& history,
                               node_states& states, size_t position,
                               double buffer_limit = 0);

/// The nodes whose gradients are not those of their batches.
struct verification {
  /// The number of nodes examined, and those that failed, ascending.
  size_t examined = 0;
  std::vector<int64_t> nodes{};
  /// The first wrong gradient, unless `nodes` is empty.
  size_t position = 0;
  gradient_mismatch mismatch{};
};

/// Recomputes the gradients at `positions`. Assumes that a node with a wrong
/// gradient stays wrong, and finds its first one by bisection.
verification verify_gradients(const gradient_history& history,
                              node_states& states,
                              std::vector<size_t> positions);

} // namespace caps
