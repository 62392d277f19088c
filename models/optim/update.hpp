// Helpers with which nodes and protocols apply an optimizer.

#pragma once

#include "models/optim/optimizer.hpp"
#include "models/tensor/flat_buffer.hpp"

namespace caps {

/// Calls `rule.step` and counts its memory traffic. An optimizer that reports
/// none is charged the three passes of plain SGD. The count determines how much
/// simulated time the step takes.
void counted_step(optimizer& rule, const at::Tensor& weights,
                  const at::Tensor& gradient, const at::Tensor& next);

/// Applies one optimizer step to `weights` at `rate_factor` times the learning
/// rate.
void update(optimizer& rule, flat_buffer& weights, const at::Tensor& gradient,
            double rate_factor = 1);

/// Computes an optimizer's effective gradient (w - w')/learning_rate, where w'
/// is the result of its step. This lets rules with their own step (PDMM, ADMM)
/// use momentum, weight decay or Adam.
/// @param direction output of shape [P]; must not alias an input
void step_direction(optimizer& rule, const at::Tensor& weights,
                    const at::Tensor& gradient, const at::Tensor& direction);

} // namespace caps
