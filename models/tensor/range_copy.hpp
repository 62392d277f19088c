// Copies and compares flat vectors with little overhead, for code that runs at
// every training step.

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

/// Whether the elements from `vector[from]` on have the bits of `tail`. False
/// unless both are contiguous and in host memory, so it never waits for a GPU.
bool has_tail(const at::Tensor& vector, int64_t from, const at::Tensor& tail);

} // namespace caps
