#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

namespace caps {

/// Decides when a run on the real clock takes its next run snapshot. It
/// measures how long each snapshot takes, and spaces them so that they fill at
/// most a twentieth of the run's time.
class snapshot_timer {
public:
  using duration = std::chrono::nanoseconds;

  snapshot_timer() = default;

  /// @param expected the assumed duration of the first snapshot
  snapshot_timer(duration now, duration expected) : first_(now) {
    wait_after(now, expected);
  }

  /// Whether a snapshot has begun and not ended.
  bool is_pending() const noexcept { return begun_.has_value(); }

  bool is_due(duration now) const noexcept {
    return now >= (begun_ ? *begun_ + pending_max : next_);
  }

  void begin(duration now) noexcept { begun_ = now; }

  /// Call it when the pending snapshot has been stored or given up.
  void end(duration now) noexcept {
    wait_after(now, now - begun_.value_or(now));
    begun_.reset();
  }

private:
  /// A snapshot that takes this long is assumed to be stuck.
  static constexpr std::chrono::minutes pending_max{30};

  void wait_after(duration now, duration cost) noexcept {
    using namespace std::chrono_literals;
    // Even cheap snapshots take disk space, so they become rarer as the run
    // continues.
    auto shortest = std::clamp<duration>((now - first_) / 4, 100ms, 1min);
    next_ = now + std::max(19 * cost, shortest);
  }

  duration first_{0};
  duration next_{0};
  std::optional<duration> begun_;
};

} // namespace caps
