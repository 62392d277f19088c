#pragma once

#include "messages/types.hpp"

#include <cstdint>
#include <map>

namespace caps {

/// Detects a run whose faults recur faster than it recovers from them. No
/// timeout ends such a run, because each view starts the waits anew.
class livelock_detector {
public:
  /// Nodes report about every hundredth of a run, so the limit must be far
  /// above the views that a working run has in that time.
  explicit livelock_detector(int64_t nodes) : limit_(1000 + 200 * nodes) {}

  /// Steps that a restarted node repeats are no progress.
  void record_step(node_id node, int64_t step) {
    if (auto& furthest = steps_[node]; step > furthest) {
      furthest = step;
      views_ = 0;
    }
  }

  /// Returns whether this view is the `limit`-th without progress.
  [[nodiscard]] bool record_view() { return ++views_ == limit_; }

  int64_t limit() const noexcept { return limit_; }

private:
  int64_t limit_;
  int64_t views_ = 0;
  std::map<node_id, int64_t> steps_;
};

} // namespace caps
