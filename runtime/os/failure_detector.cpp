// Computes the heartbeat timeout after which a peer is considered failed. The
// peer is another process. The timeout is fixed, or adapts to the median and
// spread of the recent intervals between heartbeats.

#include "runtime/os/failure_detector.hpp"

#include "messages/base/median_mad.hpp"

#include <algorithm>

namespace caps {

void failure_detector::expect_fast_start() {
  if (fixed_)
    return;
  limit_ = adaptive_max;
  first_limit_ = std::chrono::milliseconds{2500};
}

void failure_detector::record_heartbeat(duration gap) {
  // The first intervals reflect process startup.
  constexpr size_t enough = 8;
  if (fixed_) {
    limit_ = *fixed_;
    return;
  }
  gaps_.push_back(gap);
  if (gaps_.size() > window_size)
    gaps_.pop_front();
  limit_ = first_limit_;
  if (gaps_.size() < enough)
    return;
  limit_ = std::clamp(median_plus_mad({gaps_.begin(), gaps_.end()}, deviations),
                      adaptive_min, adaptive_max);
}

} // namespace caps
