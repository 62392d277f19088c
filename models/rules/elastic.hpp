#pragma once

#include <ATen/core/Tensor.h>

namespace caps {

// Elastic averaging (Zhang, Choromanska and LeCun, "Deep learning with elastic
// averaging SGD", NeurIPS 2015, algorithm 1). A worker's parameters x and the
// center xc move toward each other by the same amount:
//
//     d = alpha (x - xc),  x = x - d,  xc = xc + d
//
// The protocol `easgd` sets alpha to its option `moving_rate` divided by the
// number of workers. The center's update is an SGD step with learning rate
// alpha and gradient xc - x.

/// Writes the worker's update x - d to `next`, in one pass over tensors of
/// shape [P].
/// @param center the already updated center, so d = alpha / (1 - alpha) (x -
///   center)
/// @param next output; may alias either input
/// @throws input_error if `alpha` is outside (0, 1)
/// @throws error if the tensors do not match
void elastic_pull(const at::Tensor& weights, const at::Tensor& center,
                  double alpha, const at::Tensor& next);

} // namespace caps
