#pragma once

#include "models/optim/optimizer.hpp"

namespace caps {

/// Computes an optimizer's effective gradient (w - w')/learning_rate, where w'
/// is the result of its step. This lets rules with their own step (PDMM, ADMM)
/// use momentum, weight decay or Adam.
/// @param direction output of shape [P]; must not alias an input
void step_direction(optimizer& how, const at::Tensor& weights,
                    const at::Tensor& gradient, const at::Tensor& direction);

} // namespace caps
