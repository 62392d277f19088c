#pragma once

#include "messages/base/options.hpp"

#include <chrono>
#include <cstdint>
#include <string_view>
#include <vector>

// Overflow-safe arithmetic on scenario options. It keeps derived counts and
// times within the limits of the options, `count_max` and `duration_max`.

namespace caps {

/// Returns the product of counts.
/// @param what names the keys and the product, as in "training.epochs: the
///   number of steps"
/// @pre no factor is negative
/// @throws input_error if the product exceeds `limit`
int64_t checked_product(const std::vector<int64_t>& factors,
                        std::string_view what, int64_t limit = count_max);

/// Rounds a modeled time or a timeout, and clamps it to [0, `duration_max`].
/// That changes no result, because no run lasts as long. NaN gives the maximum.
std::chrono::nanoseconds
bounded_duration(std::chrono::duration<double, std::nano> time);

/// Overload for a time in seconds.
std::chrono::nanoseconds bounded_duration(double seconds);

} // namespace caps
