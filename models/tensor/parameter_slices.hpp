#pragma once

#include "models/tensor/parameter_layout.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace caps {

/// Splits the parameter vector into slices, one per parameter server or per
/// fragment that a ring averages, and returns the `slice_count + 1` ascending
/// offsets that delimit them. Slice sizes differ by at most one, unless
/// `whole_tensors` moves each boundary to the nearest start of a tensor.
/// @pre slice_count > 0
/// @param key the option of [protocol] that errors name
/// @throws input_error if a slice would be empty
std::vector<int64_t> slice_boundaries(const parameter_layout& layout,
                                      int64_t slice_count, bool whole_tensors,
                                      std::string_view key = "servers");

} // namespace caps
