#pragma once

#include "models/nets/layers.hpp"

#include <ATen/core/Tensor.h>

namespace caps {

/// Max pooling on [n, c, h, w], bit-identical to `at::max_pool2d` in the
/// forward and backward pass. Non-overlapping 2 x 2 windows on float or double
/// CPU tensors use a vectorized kernel, because LibTorch's branching scalar
/// loop took a third of a LeNet-5 gradient.
at::Tensor max_pool(const at::Tensor& input, const window& geometry);

} // namespace caps
