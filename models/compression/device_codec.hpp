#pragma once

#include "models/compression/compressed_vector.hpp"
#include "models/compression/stochastic_rounding.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <optional>

/// Compression and decompression of device tensors. Only compressed data moves
/// between host and device. Results are bit-identical to the CPU
/// implementation.
namespace caps {

/// Quantizes `x` to 8 bits on its device. Returns `nullopt` if the CPU fallback
/// is needed: a block has NaN, infinity or a tiny scale, or the device lacks
/// kernels for stochastic rounding.
/// @param top level of the largest magnitude in a block
/// @param seeds seeds for stochastic rounding; `nullopt` rounds to nearest
std::optional<compressed_vector>
quantize8_on_device(const at::Tensor& x, int64_t block, double top,
                    const std::optional<stochastic_rounding::seeds>& seeds);

/// Sets target = weight * decompressed x, plus target if `add`. Returns false
/// without effect unless the kind is `quantize8`, `top_k` or `random_k`.
/// @pre `x` is valid
bool decode_on_device(const compressed_vector& x, bool add, double weight,
                      const at::Tensor& target);

} // namespace caps
