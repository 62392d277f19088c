#pragma once

#include "actors/node/ring_percents.hpp"

#include <chrono>
#include <cstdint>

namespace caps {

class state_visitor;

/// A node's position in a learning rate schedule by time: the whole percent of
/// `training.duration`, from 0 to 99. Without a duration, it stays at 0.
///
/// A step uses the time at which it begins, on the node's own clock. Only a
/// step that may apply the result of a ring uses the `ring_percents`.
class schedule_clock {
public:
  using duration = std::chrono::nanoseconds;

  /// @param length `training.duration`; 0 for none
  explicit schedule_clock(duration length) : length_(length) {}

  /// Returns the whole percent of the duration that precede `time`.
  int64_t percent_at(duration time) const noexcept;

  /// The position of the current step, and of the last one that was taken.
  int64_t percent() const noexcept { return percent_; }
  int64_t last_percent() const noexcept { return last_percent_; }

  const ring_percents& ring() const noexcept { return ring_; }

  /// Moves the current step to `time`.
  void follow(duration time) noexcept { percent_ = percent_at(time); }

  /// Moves the current step to `agreed.current`, unless it is a local step in
  /// progress, and the next step to `agreed.next`.
  void follow(const ring_percents& agreed) noexcept;

  /// A local step passes the node's own gradient straight to the optimizer, so
  /// it never applies the result of a ring.
  void begin_local_step(duration time) noexcept;
  void end_local_step() noexcept;

  /// Ends the current step. The next one begins at `time`.
  void count_step(duration time) noexcept;

  void visit_state(state_visitor& visitor);

private:
  enum class local_step : uint8_t { none, running, taken };

  duration length_;
  int64_t percent_ = 0;
  int64_t last_percent_ = 0;
  ring_percents ring_;
  /// Whether a ring operation has begun or ended in the current step.
  bool follows_ring_ = false;
  local_step local_ = local_step::none;
};

} // namespace caps
