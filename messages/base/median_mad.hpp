#pragma once

#include <chrono>
#include <vector>

namespace caps {

/// Returns a robust upper estimate of a duration: the median of `seen` plus
/// `deviations` times the median absolute deviation. Adaptive timeouts for
/// messages and heartbeats are based on it.
/// @pre `seen` is not empty
std::chrono::nanoseconds
median_plus_mad(std::vector<std::chrono::nanoseconds> seen, int64_t deviations);

} // namespace caps
