#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <span>

namespace caps {

/// The coordinate-wise trimmed mean, for robust aggregation. For each
/// coordinate, discards the non-finite values and then the `trim` smallest and
/// largest, and averages the rest. If nothing would remain, the result is the
/// median; without a finite value, it is that of `vectors[0]`. Otherwise the
/// result does not depend on the order of `vectors`. Computes on the CPU.
/// @param vectors at least one, each of shape [n], float32 or float64
/// @param target output of the same shape and dtype; may alias an input
/// @throws error if a shape or dtype differs
void trimmed_mean(std::span<const at::Tensor> vectors, int64_t trim,
                  const at::Tensor& target);

} // namespace caps
