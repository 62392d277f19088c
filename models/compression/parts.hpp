// Builds compressed vectors that hold only some ranges of the elements. The
// CaPS compressor sends the ranges that it has not skipped, and an all-reduce
// of such vectors omits the zeros of its sums.

#pragma once

#include "models/compression/compressed_vector.hpp"
#include "models/compression/value_format.hpp"
#include "models/kernels/vector_loop.hpp"

#include <ATen/core/Tensor.h>

#include <vector>

namespace caps {

/// Gathers ascending, disjoint `ranges` of `input` into a vector of kind
/// `parts`.
compressed_vector pack_parts(const at::Tensor& input,
                             const std::vector<element_range>& ranges,
                             const value_format& format);

/// Compresses `input` by omitting runs of +0. `decompress` restores every bit.
/// @throws error like `check_vector`
compressed_vector omit_zero_runs(const at::Tensor& input);

} // namespace caps
