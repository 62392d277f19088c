// Gradient accumulation and clipping, as used by `task::step_gradient`.

#pragma once

#include "models/training/gradient.hpp"

#include <cstddef>
#include <functional>

namespace caps {

/// Overwrites `tensors.gradient` with the gradient of mini-batch `index`.
using batch_gradient
  = std::function<gradient_summary(gradient_tensors& tensors, size_t index)>;

/// Adds a batch to the running means in `total` and returns the batch's
/// fraction of all samples so far.
double add_batch_summary(gradient_summary& total, const gradient_summary& next);

/// Accumulates the gradients of several mini-batches in `tensors.gradient`, of
/// shape [P]. Batches are weighted by their samples, so the result is the
/// gradient of one large batch. Buffers are updated by each batch in turn. A
/// tensor is flagged in `tensors.missing` only if no batch gave it a gradient.
/// @param sums_loss whether the loss is a sum over samples instead of a mean
/// @returns the loss and metrics over all samples
/// @pre batches > 0
gradient_summary accumulate_gradient(gradient_tensors& tensors, size_t batches,
                                     bool sums_loss,
                                     const batch_gradient& compute);

/// Scales a flat gradient of shape [P] in place so that its L2 norm is at most
/// `max_norm`, as `torch.nn.utils.clip_grad_norm_` does.
void clip_gradient_norm(const at::Tensor& gradient, double max_norm);

} // namespace caps
