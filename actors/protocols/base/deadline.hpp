#pragma once

#include "actors/node/node_context.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>

namespace caps {

/// A restartable timeout for protocols that wait for messages. One timer serves
/// any number of waits: a tick that fires before the current deadline schedules
/// the next tick. Waits that end in time therefore need no extra timer, unless
/// their deadline precedes the pending tick.
class deadline {
public:
  using duration = node_context::duration;

  deadline(node_context& context, duration limit)
    : context_(context), limit_(limit) {}

  /// Starts a wait with the current timeout.
  void arm() { arm(limit_); }

  /// Starts a wait that expires after `limit`.
  void arm(duration limit) { arm(limit, context_.now()); }

  /// Starts a wait that expires at `since + limit`.
  void arm(duration limit, duration since) {
    limit_ = limit;
    since_ = since;
    armed_ = true;
    auto left = std::max(duration::zero(), since + limit - context_.now());
    if (!ticking_ || context_.now() + left < tick_at_)
      tick_after(left);
  }

  /// Restarts the wait with twice the timeout, capped at `longest`. Returns
  /// whether the previous timeout had already reached the cap.
  bool arm_with_backoff(duration longest) {
    auto last = limit_;
    // Doubling zero would never reach the cap.
    arm(std::min(last > duration::zero() ? 2 * last : longest / 1024, longest));
    return last >= longest;
  }

  /// Cancels the wait.
  void disarm() noexcept { armed_ = false; }

  bool armed() const noexcept { return armed_; }

  /// Timeout of the current or most recent wait.
  duration limit() const noexcept { return limit_; }

  /// When the current wait began.
  duration since() const noexcept { return since_; }

  /// Handles a `deadline_tick` and returns whether the current wait has
  /// expired.
  bool passed() {
    // This tick may have been superseded by another one.
    if (context_.now() >= tick_at_)
      ticking_ = false;
    if (!armed_)
      return false;
    auto left = since_ + limit_ - context_.now();
    if (left <= duration::zero())
      return true;
    if (!ticking_)
      tick_after(left);
    return false;
  }

  void visit_state(state_visitor& visitor) {
    visit_value(visitor, "since", since_);
    visit_value(visitor, "armed", armed_);
    visit_value(visitor, "ticking", ticking_);
    visit_value(visitor, "tick_at", tick_at_);
    visit_value(visitor, "limit", limit_);
  }

private:
  void tick_after(duration delay) {
    ticking_ = true;
    tick_at_ = context_.now() + delay;
    context_.after(delay, deadline_tick{});
  }

  node_context& context_;
  duration limit_;
  duration since_{0};
  bool armed_ = false;
  /// Whether a tick is scheduled, and for when.
  bool ticking_ = false;
  duration tick_at_{0};
};

} // namespace caps
