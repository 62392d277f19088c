// Charges a node simulated time for optimizer steps and compression.
// `preempted_` is the work that was scheduled during a gradient computation. It
// is charged when that computation ends.

#include "actors/compute/device_timeline.hpp"

#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// Keeps sums from overflowing. A run fails long before this time.
constexpr device_timeline::duration latest_work = std::chrono::years{100};

} // namespace

device_timeline::duration device_timeline::backlog(duration now) {
  auto work = speed_.work_time(std::exchange(bytes_, 0),
                               std::exchange(compressed_bytes_, 0));
  if (work.count() > 0) {
    busy_until_ = std::min(std::max(busy_until_, now) + work, latest_work);
    preempted_ = std::min(preempted_ + work, latest_work);
  }
  return busy_until_.count() > 0 ? std::max(busy_until_, now) - now
                                 : duration{0};
}

device_timeline::duration device_timeline::begin_gradient(duration now) {
  auto delay = backlog(now);
  gradient_start_ = now + delay;
  preempted_ = {};
  return delay;
}

device_timeline::duration device_timeline::end_gradient(duration now) {
  if (preempted_.count() > 0)
    busy_until_ = std::max(busy_until_, now + preempted_);
  auto end = std::exchange(stalled_at_, std::nullopt).value_or(now);
  return std::max(end, gradient_start_) - gradient_start_;
}

void device_timeline::visit_state(state_visitor& visitor) {
  visit_value(visitor, "busy_until", busy_until_);
  visit_value(visitor, "gradient_start", gradient_start_);
  visit_value(visitor, "preempted", preempted_);
  if (stalled_at_ || is_state_reader(visitor))
    visit_added(visitor, "stall",
                [&] { visit_value(visitor, "since", stalled_at_); });
}

} // namespace caps
