#pragma once

#include "models/compression/compressed_vector.hpp"
#include "models/compression/value_format.hpp"
#include "models/kernels/vector_loop.hpp"

#include <ATen/core/Tensor.h>

#include <vector>

namespace caps {

/// Gathers ascending, disjoint `ranges` of `x` into a vector of kind `parts`.
compressed_vector pack_parts(const at::Tensor& x,
                             const std::vector<element_range>& ranges,
                             const value_format& format);

/// Compresses `x` by omitting runs of +0. `decompress` restores every bit.
/// @throws error like `check_vector`
compressed_vector omit_zero_runs(const at::Tensor& x);

} // namespace caps
