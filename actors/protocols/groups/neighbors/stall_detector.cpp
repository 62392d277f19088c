// Detects a neighbor that responds but has stopped training. In `async` mode,
// such a node keeps answering with the parameters of the same step, and
// averaging with them would pull its neighbors back. Its pace is the number of
// messages that it has recently sent per step. `neighbor_group` has one
// detector per edge, and excludes a stalled neighbor from its updates.

#include "actors/protocols/groups/neighbors/stall_detector.hpp"

#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// A stall has more than this many times the recent messages per step.
constexpr int64_t stall_tolerance = 4;

/// Shorter stalls are scheduling noise.
constexpr std::chrono::milliseconds stall_duration_min{200};

/// Replaces `stall_duration_min` until the neighbor's pace is known.
constexpr std::chrono::milliseconds first_step_grace{1000};

} // namespace

bool stall_detector::record_message(int64_t step, duration now) noexcept {
  auto pace
    = [this] { return std::max({int64_t{1}, previous_, before_previous_}); };
  if (step != step_) {
    // After a stall, only double the expected messages per step. Adopting the
    // stall's whole count would hide the next stall.
    auto latest = stalled_ ? 2 * pace() : messages_;
    before_previous_ = std::exchange(previous_, latest);
    messages_ = 0;
    step_ = step;
    since_ = now;
  }
  auto grace = previous_ > 0 ? stall_duration_min : first_step_grace;
  stalled_ = ++messages_ > stall_tolerance * pace() && now - since_ > grace;
  return stalled_;
}

void stall_detector::visit_state(state_visitor& visitor) {
  visit_value(visitor, "step", step_);
  visit_value(visitor, "since", since_);
  visit_value(visitor, "messages", messages_);
  visit_value(visitor, "previous", previous_);
  visit_value(visitor, "before_previous", before_previous_);
  visit_value(visitor, "stalled", stalled_);
}

} // namespace caps
