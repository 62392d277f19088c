// A node's position in a learning rate schedule by time, in whole percent of
// `training.duration`.

#include "actors/node/model/schedule_clock.hpp"

#include "models/optim/schedule.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <utility>

namespace caps {

int64_t schedule_clock::percent_at(duration time) const noexcept {
  if (length_ <= duration::zero())
    return 0;
  constexpr auto whole = static_cast<double>(percent_per_run);
  auto elapsed = whole * static_cast<double>(time.count())
                 / static_cast<double>(length_.count());
  return static_cast<int64_t>(std::clamp(elapsed, 0.0, whole - 1));
}

void schedule_clock::follow(const ring_percents& agreed) noexcept {
  ring_ = agreed;
  follows_ring_ = true;
  if (local_ != local_step::running)
    percent_ = agreed.current;
}

void schedule_clock::begin_local_step(duration time) noexcept {
  local_ = local_step::running;
  follow(time);
}

void schedule_clock::end_local_step() noexcept {
  if (local_ != local_step::running)
    return;
  local_ = local_step::taken;
  last_percent_ = percent_;
}

void schedule_clock::count_step(duration time) noexcept {
  if (std::exchange(local_, local_step::none) == local_step::none)
    last_percent_ = percent_;
  // The next step may apply a result that the protocol has kept.
  percent_
    = std::exchange(follows_ring_, false) ? ring_.next : percent_at(time);
}

void schedule_clock::visit_state(state_visitor& visitor) {
  visit_value(visitor, "percent", percent_);
  visit_value(visitor, "last_percent", last_percent_);
  visit_value(visitor, "ring_percent", ring_.current);
  visit_value(visitor, "next_ring_percent", ring_.next);
  visit_value(visitor, "follows_ring", follows_ring_);
  visit_value(visitor, "local_step", local_);
}

} // namespace caps
