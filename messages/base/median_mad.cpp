// A robust upper estimate of a duration, for deciding how long to wait: the
// median of the observed durations plus a multiple of their median absolute
// deviation (MAD).

#include "messages/base/median_mad.hpp"

#include <algorithm>

namespace caps {

namespace {

std::chrono::nanoseconds
median_of(std::vector<std::chrono::nanoseconds>& times) {
  auto middle = times.begin() + static_cast<ptrdiff_t>(times.size() / 2);
  std::ranges::nth_element(times, middle);
  return *middle;
}

} // namespace

std::chrono::nanoseconds
median_plus_mad(std::vector<std::chrono::nanoseconds> seen,
                int64_t deviations) {
  auto median = median_of(seen);
  for (auto& time : seen)
    time = std::chrono::abs(time - median);
  return median + deviations * median_of(seen);
}

} // namespace caps
