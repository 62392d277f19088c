#pragma once

#include <cmath>

namespace caps::test {

/// Returns the larger argument, or NaN if either is NaN. Use it to accumulate
/// errors: `std::max` drops a NaN, so a tolerance check would pass.
inline double max_or_nan(double a, double b) {
  return std::isnan(a) || a > b ? a : b;
}

} // namespace caps::test
