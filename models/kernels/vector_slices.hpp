// Assembles a flat vector from its slices.

#pragma once

#include "models/kernels/vector_loop.hpp"
#include "models/tensor/flat_buffer.hpp"

#include <span>

namespace caps {

/// A contiguous slice of a flat vector, such as one parameter server's.
struct vector_slice {
  element_range range;
  at::Tensor values;
};

/// Concatenates slices into the next version of `whole`. They must be
/// consecutive and cover the vector. A single slice is adopted without copying
/// (see `flat_buffer::adopt`).
void assemble(std::span<const vector_slice> parts, flat_buffer& whole);

} // namespace caps
