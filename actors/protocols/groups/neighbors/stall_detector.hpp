#pragma once

#include <chrono>
#include <cstdint>

namespace caps {

class state_visitor;

/// Detects a neighbor that responds but has stopped training.
///
/// In `async` mode, a node that waits for a lost reply keeps answering with the
/// state of the same step. Averaging with that state would pull its neighbors
/// back after each of their steps. The repetitions are compared with those of
/// the neighbor's last two steps, so a steadily slow neighbor is not stalled.
class stall_detector {
public:
  using duration = std::chrono::nanoseconds;

  /// Records a message that the neighbor sent after `step` steps. Returns
  /// whether the neighbor is stalled. `neighbor_group` then drops the message,
  /// and excludes the neighbor from its updates.
  bool record_message(int64_t step, duration now) noexcept;

  void visit_state(state_visitor& visitor);

private:
  int64_t step_ = -1;
  /// Time of the first message of `step_`.
  duration since_{0};
  /// Messages of `step_` and of the two steps received before it.
  int64_t messages_ = 0;
  int64_t previous_ = 0;
  int64_t before_previous_ = 0;
  bool stalled_ = false;
};

} // namespace caps
