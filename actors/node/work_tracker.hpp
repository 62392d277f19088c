#pragma once

#include "messages/work_report.hpp"

#include <caf/fwd.hpp>

#include <chrono>
#include <cstdint>
#include <utility>

namespace caps {

class state_visitor;

/// Collects a node's next `work_report`. A computation counts only once it has
/// become part of a step, so that the report gives the time of a step however
/// much work the node has lost.
class work_tracker {
public:
  void add_computation(std::chrono::nanoseconds time) noexcept {
    pending_time_ += time;
  }

  /// Attributes the computations since the last step to `steps` more steps. A
  /// negative number withdraws steps that the node only pretends to take.
  void add_steps(int64_t steps) noexcept {
    report_.steps += steps;
    if (steps > 0)
      report_.compute_time += pending_time_.count();
    if (steps != 0)
      discard_computations();
  }

  /// Forgets the computations since the last step.
  void discard_computations() noexcept { pending_time_ = {}; }

  void add(const contribution& entry) {
    report_.contributions.push_back(entry);
  }

  bool has_report() const noexcept {
    return report_.steps != 0 || !report_.contributions.empty();
  }

  /// Returns the work since the last call, without a stamp or position.
  work_report take_report() noexcept { return std::exchange(report_, {}); }

  void visit_state(state_visitor& visitor, caf::actor_system& system);

private:
  work_report report_;
  std::chrono::nanoseconds pending_time_{0};
};

} // namespace caps
