// A compact encoding of the ranges of elements that a message contains. Each
// range is stored as two LEB128 varints: the gap before it and its length. A
// range typically takes 2 to 8 bytes.

#pragma once

#include "models/kernels/vector_loop.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <span>
#include <vector>

namespace caps {

/// Encodes ascending, disjoint `ranges` into a Byte tensor, merging adjacent
/// ones.
at::Tensor pack_ranges(std::span<const element_range> ranges);

/// Decodes the ranges of a vector of `numel` elements.
/// @throws error if a range is truncated, empty or out of bounds
std::vector<element_range> unpack_ranges(const at::Tensor& bytes,
                                         int64_t numel);

} // namespace caps
