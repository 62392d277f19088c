// Computes the gradient of a C++ model on one batch: by the model's own formula
// if it has one, and by autograd otherwise. For any model, it also combines the
// summaries of batches and clips gradients.

#pragma once

#include "models/data/dataset.hpp"
#include "models/nets/net.hpp"
#include "models/tensor/parameter_vector.hpp"
#include "models/tensor/tensor_mask.hpp"

namespace caps {

/// Inputs and outputs of one gradient computation. Holding them prevents writes
/// by their `flat_buffer`, so the computation may run on another thread.
struct gradient_tensors {
  /// Input: parameters of shape [P].
  at::Tensor weights;
  /// Output: gradient of shape [P].
  at::Tensor gradient;
  /// Flat buffers, updated in place.
  at::Tensor buffers;
  /// Output: the tensors without a gradient, for which `gradient` holds zeros.
  tensor_mask missing{};
  /// Output if `step_request::measures_norm`: the L2 norm of the gradient,
  /// without the parameters that are personal to the node.
  double norm = 0;
};

/// Fraction of correct predictions; 0 for no samples.
inline double accuracy(int64_t correct, int64_t samples) {
  return samples > 0
           ? static_cast<double>(correct) / static_cast<double>(samples)
           : 0;
}

/// Computes the gradient of the training loss on a batch directly into the flat
/// gradient. `seed` drives dropout.
gradient_summary compute_gradient(const net& model,
                                  const gradient_tensors& tensors,
                                  const batch& data, uint64_t seed);

/// Adds a batch to the running means in `total` and returns the batch's
/// fraction of all samples so far.
double add_batch_summary(gradient_summary& total, const gradient_summary& next);

/// Scales a flat gradient of shape [P] in place so that its L2 norm is at most
/// `max_norm`, as `torch.nn.utils.clip_grad_norm_` does.
void clip_gradient_norm(const at::Tensor& gradient, double max_norm);

} // namespace caps
