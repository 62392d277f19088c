// Weighted sums and differences of flat vectors, as needed to average models.

#pragma once

#include "models/kernels/fused_pass.hpp"

#include <ATen/core/Tensor.h>

#include <span>

namespace caps {

/// One term of a linear combination.
struct linear_term {
  double factor = 1;
  flat_view vector;
};

/// Computes target = sum_k terms[k].factor * terms[k].vector over `range`.
/// Always sums in the given order, so the result does not depend on blocking.
/// `target` may alias only the first four terms.
/// @throws error if `terms` is empty or the vectors do not match
void linear_sum(element_range range, const flat_view& target,
                std::span<const linear_term> terms);

/// Overload for whole vectors that minimizes passes over memory.
void linear_sum(const flat_view& target, std::span<const linear_term> terms);

/// Writes a - b to `result`, which may alias either input, in one pass over
/// memory.
/// @throws error unless all are 1-D with the same length, dtype and device
void difference(const at::Tensor& a, const at::Tensor& b,
                const at::Tensor& result);

} // namespace caps
