#pragma once

#include "models/optim/optimizer.hpp"
#include "models/tensor/flat_buffer.hpp"

namespace caps {

/// Applies one optimizer step to `weights` at `rate_factor` times the learning
/// rate.
void update(optimizer& rule, flat_buffer& weights, const at::Tensor& gradient,
            double rate_factor = 1);

} // namespace caps
