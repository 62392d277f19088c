#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <optional>

namespace caps {

/// Computes the heartbeat timeout after which another process is considered
/// failed. It has no timer: the caller compares the silence with `limit`.
/// Until the first heartbeat it is one minute, because a loaded machine starts
/// programs slowly. Afterward it is fixed or adaptive: the median heartbeat
/// interval plus a multiple of the median absolute deviation, clamped to a
/// range. This is a distribution-free accrual detector; see Hayashibara et al.,
/// "The phi accrual failure detector", 2004.
class failure_detector {
public:
  using duration = std::chrono::nanoseconds;

  /// The adaptive timeout is clamped to this range.
  static constexpr duration adaptive_min = std::chrono::milliseconds{1500};
  static constexpr duration adaptive_max = std::chrono::seconds{10};
  /// The timeout until the first heartbeat, while the peer is still starting.
  static constexpr duration start_max = std::chrono::seconds{60};

  /// Uses an adaptive timeout.
  failure_detector() = default;

  /// Uses a fixed timeout.
  explicit failure_detector(duration limit) : fixed_(limit) {}

  /// Shortens the initial timeouts for a peer that starts quickly, such as a
  /// forked process. Has no effect on a fixed timeout.
  void expect_fast_start();

  /// Records a heartbeat that arrived `gap` after the previous one.
  void record_heartbeat(duration gap);

  duration limit() const noexcept { return limit_; }

private:
  static constexpr size_t window_size = 64;
  /// Number of median absolute deviations added to the median.
  static constexpr int deviations = 20;

  /// Unset if the timeout is adaptive.
  std::optional<duration> fixed_;
  duration limit_ = start_max;
  /// The timeout until enough intervals have been observed.
  duration first_limit_ = adaptive_max;
  std::deque<duration> gaps_;
};

} // namespace caps
