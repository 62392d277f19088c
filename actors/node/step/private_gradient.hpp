#pragma once

#include "actors/node/node_config.hpp"
#include "actors/node/privacy_budget.hpp"

#include <span>

namespace caps {

/// One gradient of DP-SGD (Abadi et al. 2016, algorithm 1): the sum of the
/// clipped gradients of a Poisson batch, plus noise, over the expected batch
/// size. It is zero once the node's budget is spent. Each sample has a pass of
/// its own, and one that fails or is not finite counts as zero.
class private_gradient {
public:
  /// Spends one step of `budget`, and draws the batch from `shard`.
  private_gradient(privacy_budget& budget, std::span<const int64_t> shard,
                   node_id node);

  /// Overwrites `tensors.gradient`; may run on any thread.
  /// @returns only the expected batch size, because the loss and the actual
  ///   size have no noise and would reveal the data
  /// @throws input_error if the model changes its parameters
  gradient_summary compute(const training_config& training,
                           gradient_tensors& tensors);

private:
  void compute_for(std::span<const int64_t> samples,
                   const training_config& training, gradient_tensors& tensors);

  std::optional<private_random> random_;
  std::vector<int64_t> batch_;
  double expected_size_;
  double noise_multiplier_;
  double clip_norm_;
  node_id node_;
};

} // namespace caps
