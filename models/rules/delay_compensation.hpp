#pragma once

#include <ATen/core/Tensor.h>

namespace caps {

/// Corrects a stale gradient to first order (DC-ASGD: Zheng et al.,
/// "Asynchronous stochastic gradient descent with delay compensation", ICML
/// 2017), in one pass over tensors of shape [P]:
///
///     compensated = g + lambda g g (w - w_old)     element-wise
///
/// @param weights w, the current parameters
/// @param old_weights w_old, an unmodified copy of the parameters that the
///   gradient was computed on
/// @param compensated output; may alias `gradient`
/// @throws input_error unless `lambda` is finite and non-negative
/// @throws error if the tensors do not match
void compensate_delay(const at::Tensor& gradient, const at::Tensor& weights,
                      const at::Tensor& old_weights, double lambda,
                      const at::Tensor& compensated);

} // namespace caps
