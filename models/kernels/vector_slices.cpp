// Assembles a flat vector from the slices that the parameter servers hold. A
// single slice is adopted without a copy.

#include "models/kernels/vector_slices.hpp"

#include <utility>

namespace caps {

void assemble(std::span<const vector_slice> parts, flat_buffer& whole) {
  if (parts.size() == 1) {
    whole.adopt(parts.front().values);
    return;
  }
  whole.renew([&](const at::Tensor& next) {
    for (const auto& part : parts)
      next.narrow(0, part.range.offset, part.range.numel).copy_(part.values);
  });
}

} // namespace caps
