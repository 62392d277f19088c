#pragma once

#include <ATen/core/Tensor.h>

#include <span>

namespace caps {

// Means and distances of parameter vectors. The evaluator uses them for the
// mean model and the consensus distance, and robust aggregation for clipping.
// Protocols average with faster kernels.

/// Returns the mean of vectors of equal length and dtype, summed in order in
/// double precision and rounded to that dtype. Returns an undefined tensor for
/// empty input.
at::Tensor mean_of(std::span<const at::Tensor> vectors);

/// Returns the mean Euclidean distance between each node's parameters and the
/// global mean, or 0 for empty input. Sums in order in double precision, so the
/// result is deterministic. All vectors have shape [P] and the same dtype.
double consensus_distance(std::span<const at::Tensor> parameters);

/// Returns the Euclidean distance between two vectors of equal length and
/// dtype.
double distance(const at::Tensor& a, const at::Tensor& b);

} // namespace caps
