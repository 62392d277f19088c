#pragma once

#include "actors/node/node_config.hpp"
#include "messages/types.hpp"

#include <caf/actor_clock.hpp>

#include <chrono>
#include <functional>
#include <list>
#include <optional>

namespace caps {

/// Suspends a node while the evaluator is behind, so that unscored models do
/// not pile up in memory. This is the node's side of `evaluation_queue`. The
/// gate also suspends the node while a run snapshot waits for its gradient, and
/// while an interrupted run is being saved.
///
/// While the gate is closed, the node holds the messages that would advance
/// training. A network could cause the same delay, so recordings and run
/// snapshots do not include the gate. On the virtual clock it is always open.
class evaluation_gate {
public:
  using time_point = caf::actor_clock::time_point;

  /// @param training must outlive this object
  explicit evaluation_gate(const training_config& training)
    : training_(training) {}

  /// Counts a report that an `evaluator_status` will confirm.
  void count_report() noexcept { ++unconfirmed_; }

  /// Applies the evaluator's new status. If the gate opens, handles the held
  /// messages in order, until none is left or the gate closes again.
  /// @param step the node's step count
  void update(const evaluator_status& status, int64_t step, time_point now);

  /// Closes the gate until `open_after_snapshot`.
  void close_for_snapshot() noexcept { is_closed_for_snapshot_ = true; }

  /// Handles the held messages, unless the gate is closed for another reason.
  void open_after_snapshot();

  /// Whether the run has begun to stop.
  bool is_stopping() const noexcept { return is_closed_for_stop_.has_value(); }

  /// Closes the gate until `open_after_stop`, whatever the evaluator says.
  void close_for_stop() noexcept { is_closed_for_stop_ = true; }

  /// Opens the gate permanently, and handles the held messages.
  void open_after_stop();

  /// Whether the node has reached its limit of unscored reports. If evaluations
  /// are scheduled by time, the node then skips them and keeps training.
  /// Otherwise the gate closes.
  bool is_behind() const noexcept {
    return unconfirmed_ >= unscored_reports_max;
  }

  /// Whether the messages that advance training must be held.
  bool is_closed() const noexcept {
    return is_closed_for_stop_.value_or(
      is_closed_for_snapshot_ || must_wait_
      || (is_behind() && !training_.times.has_interval()));
  }

  /// Queues a message's handler until the gate opens.
  void hold(std::function<void()> handle) {
    held_.push_back(std::move(handle));
  }

  /// Returns how long to postpone a timer that is due now. After a suspension,
  /// the other nodes need time to send the messages that this node awaits.
  /// Without the delay, the suspension itself would cause timeouts.
  std::chrono::nanoseconds timer_delay(time_point now) const;

private:
  void postpone_timers(int64_t step, time_point now);
  void handle_held();

  const training_config& training_;
  /// Set once the run stops; it then overrides the evaluator's status.
  std::optional<bool> is_closed_for_stop_;
  bool is_closed_for_snapshot_ = false;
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
