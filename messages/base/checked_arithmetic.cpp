// Overflow-safe arithmetic on scenario options. A product of counts that is too
// large is refused, whereas a time is clamped to [0, `duration_max`]. NaN gives
// the maximum.

#include "messages/base/checked_arithmetic.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

namespace caps {

int64_t checked_product(const std::vector<int64_t>& factors,
                        std::string_view what, int64_t limit) {
  if (std::ranges::contains(factors, 0))
    return 0;
  int64_t result = 1;
  for (auto factor : factors)
    if (__builtin_mul_overflow(result, factor, &result) || result > limit)
      throw input_error(
        fmt::format("{} is {}, but the limit is {}; use smaller values", what,
                    fmt::join(factors, " x "), limit));
  return result;
}

std::chrono::nanoseconds
bounded_duration(std::chrono::duration<double, std::nano> time) {
  if (!(time < duration_max))
    return duration_max;
  return std::chrono::nanoseconds{std::llround(std::max(0.0, time.count()))};
}

std::chrono::nanoseconds bounded_duration(double seconds) {
  return bounded_duration(std::chrono::duration<double>{seconds});
}

} // namespace caps
