#pragma once

#include <ATen/core/Tensor.h>

namespace caps {

/// Writes a - b to `result`, which may alias either input, in one pass over
/// memory.
/// @throws error unless all are 1-D with the same length, dtype and device
void difference(const at::Tensor& a, const at::Tensor& b,
                const at::Tensor& result);

} // namespace caps
