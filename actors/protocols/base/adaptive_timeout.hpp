#pragma once

#include "actors/node/node_context.hpp"

#include <chrono>
#include <cstddef>
#include <vector>

namespace caps {

/// Computes the timeout for one neighbor. Adaptive timeouts are estimated from
/// the median and median absolute deviation of recent wait times; otherwise the
/// configured timeout applies.
class adaptive_timeout {
public:
  using duration = node_context::duration;

  explicit adaptive_timeout(const exchange_plan& plan) : plan_(&plan) {}

  /// Records the wait time of a message; zero if it arrived before the wait
  /// began.
  void add_sample(duration late);

  /// Whether the timeout is adaptive and has no samples yet.
  bool lacks_samples() const noexcept {
    return plan_->adaptive && seen_.empty();
  }

  /// Whether the timeout is fixed or has enough samples for an estimate.
  bool is_calibrated() const noexcept {
    return !plan_->adaptive || seen_.size() >= samples_min;
  }

  /// Returns the timeout, at most the configured one. It equals the configured
  /// one without samples, and is conservative with few samples.
  /// @param allowance extra slack, such as the duration of a gradient
  ///   computation
  duration limit(duration allowance) const;

  void visit_state(state_visitor& visitor);

private:
  /// Samples required for an estimate.
  static constexpr size_t samples_min = 5;

  const exchange_plan* plan_;
  /// Ring buffer of recent wait times; empty if the timeout is fixed.
  std::vector<duration> seen_;
  size_t next_ = 0;
};

} // namespace caps
