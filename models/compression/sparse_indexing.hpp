// Samples elements of a flat vector for the protocol SPARTA, which averages
// only a random subset of the parameters at a time.

#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace caps {

/// Samples `count` of `numel` indices from `seed`. Returns an ascending 1-D
/// int64 tensor on `device`.
at::Tensor random_index_tensor(uint64_t seed, int64_t count, int64_t numel,
                               at::Device device);

} // namespace caps
