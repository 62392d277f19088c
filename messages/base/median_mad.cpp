#include "messages/base/median_mad.hpp"

#include <algorithm>

namespace caps {

namespace {

std::chrono::nanoseconds median_of(std::vector<std::chrono::nanoseconds>& x) {
  auto middle = x.begin() + static_cast<ptrdiff_t>(x.size() / 2);
  std::ranges::nth_element(x, middle);
  return *middle;
}

} // namespace

std::chrono::nanoseconds
median_plus_mad(std::vector<std::chrono::nanoseconds> seen,
                int64_t deviations) {
  auto median = median_of(seen);
  for (auto& x : seen)
    x = std::chrono::abs(x - median);
  return median + deviations * median_of(seen);
}

} // namespace caps
