#pragma once

#include "models/tensor/parameter_layout.hpp"

#include <cstdint>
#include <vector>

namespace caps {

/// Returns the `servers + 1` ascending offsets that delimit the servers' shards
/// of the parameter vector. Shard sizes differ by at most one, unless
/// `whole_tensors` moves each boundary to the nearest start of a tensor.
/// @pre servers > 0
/// @throws input_error if a shard would be empty
std::vector<int64_t> shard_boundaries(const parameter_layout& layout,
                                      int64_t servers, bool whole_tensors);

} // namespace caps
