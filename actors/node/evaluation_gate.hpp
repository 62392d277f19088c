#pragma once

#include "actors/node/node_config.hpp"
#include "messages/types.hpp"

#include <caf/actor_clock.hpp>

#include <chrono>
#include <functional>
#include <list>

namespace caps {

/// Suspends a node while the evaluator is behind; see `evaluation_queue`. It
/// only delays messages, as a network might, so recordings and run snapshots do
/// not include it. On the virtual clock it is always open.
class evaluation_gate {
public:
  using time_point = caf::actor_clock::time_point;

  /// @param training must outlive this object
  explicit evaluation_gate(const training_config& training)
    : training_(training) {}

  /// Counts a report that an `evaluator_status` will confirm.
  void count_report() noexcept { ++unconfirmed_; }

  /// Takes a new status, and handles the held messages while it allows that.
  /// @param step the node's count of steps
  void update(const evaluator_status& status, int64_t step, time_point now);

  /// Whether the node may send no further model, and so skips a cut by time.
  bool is_behind() const noexcept {
    return unconfirmed_ >= unscored_reports_max;
  }

  /// Whether the messages that advance training must be held.
  bool is_closed() const noexcept {
    return must_wait_ || (is_behind() && !training_.times.has_interval());
  }

  void hold(std::function<void()> handle) {
    held_.push_back(std::move(handle));
  }

  /// Returns by how much to postpone a timer that is due now. The other nodes
  /// were suspended too, and need time to send what this one waits for.
  std::chrono::nanoseconds timer_delay(time_point now) const;

private:
  void postpone_timers(int64_t step, time_point now);

  const training_config& training_;
  bool must_wait_ = false;
  int64_t unconfirmed_ = 0;
  std::list<std::function<void()>> held_;
  time_point suspended_at_{};
  time_point timers_resume_at_{};
  /// The step of the last postponement, and the postponements at that step.
  int64_t postponed_step_ = 0;
  int64_t postponements_ = 0;
};

} // namespace caps
