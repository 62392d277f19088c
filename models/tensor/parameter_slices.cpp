// Splits the parameter vector into contiguous slices of about equal size: one
// per parameter server, or the fragments of Streaming DiLoCo. `key` is the
// option that sets their number, for error messages.

#include "models/tensor/parameter_slices.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

namespace caps {

namespace {

/// Moves each inner boundary to the nearest start of a tensor.
void align_to_tensors(std::vector<int64_t>& boundaries,
                      const parameter_layout& layout, std::string_view key) {
  std::vector<int64_t> starts;
  for (const auto& entry : layout.entries())
    if (entry.numel > 0)
      starts.push_back(entry.offset);
  auto slices = std::ssize(boundaries) - 1;
  if (slices > std::ssize(starts))
    throw input_error(
      fmt::format("protocol.{1}: an optimizer or compressor needs whole "
                  "tensors, so this model allows at most {0} {1}",
                  starts.size(), key));
  // Each search begins after the previous boundary, so that no slice is empty.
  auto start = starts.begin();
  for (int64_t i = 1; i < slices; ++i) {
    auto& boundary = boundaries[static_cast<size_t>(i)];
    auto later_slices = slices - 1 - i; // each needs a tensor
    start = std::ranges::min_element(
      start + 1, starts.end() - later_slices, {},
      [&](int64_t x) { return std::abs(x - boundary); });
    boundary = *start;
  }
}

} // namespace

std::vector<int64_t> slice_boundaries(const parameter_layout& layout,
                                      int64_t slice_count, bool whole_tensors,
                                      std::string_view key) {
  if (slice_count == 1) // also without shared parameters
    return {0, layout.numel()};
  if (slice_count > layout.numel())
    throw input_error(
      fmt::format("protocol.{2}: cannot split {0} parameters across {1} {2}",
                  layout.numel(), slice_count, key));
  std::vector<int64_t> result;
  for (int64_t i = 0; i <= slice_count; ++i)
    result.push_back(layout.numel() * i / slice_count);
  if (whole_tensors)
    align_to_tensors(result, layout, key);
  return result;
}

} // namespace caps
