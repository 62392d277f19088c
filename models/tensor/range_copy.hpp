// Copies between flat vectors with little overhead, for code that runs at every
// training step.

#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace caps {

/// Copies `numel` elements that start at `source[from]` to `target[to]` and the
/// following elements. The vectors may differ in dtype and device.
/// @pre `from`, `to` and `numel` are not negative
/// @throws c10::Error if a range extends past the end of its vector
void copy_range(const at::Tensor& source, int64_t from,
                const at::Tensor& target, int64_t to, int64_t numel);

} // namespace caps
