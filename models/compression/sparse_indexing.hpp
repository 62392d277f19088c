// Samples, reads and writes the selected elements of a flat vector, for sparse
// messages.

#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace caps {

// Index sampling, gather and scatter for sparse parameter averaging (SPARTA).

/// Samples `count` of `numel` indices from `seed`. Returns an ascending 1-D
/// int64 tensor on `device`.
at::Tensor random_index_tensor(uint64_t seed, int64_t count, int64_t numel,
                               at::Device device);

/// Returns `flat[positions]`.
at::Tensor gather_elements(const at::Tensor& flat, const at::Tensor& positions);

/// Sets `flat[positions] = values`.
void scatter_elements(const at::Tensor& values, const at::Tensor& positions,
                      const at::Tensor& flat);

} // namespace caps
