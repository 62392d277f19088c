#pragma once

#include "messages/types.hpp"

#include <cstdint>
#include <map>

namespace caps {

/// Lets the coordinator detect a run whose faults recur faster than it recovers
/// from them. No timeout ends such a run, because each membership view restarts
/// the timeouts. The detector counts the views since a node last made progress.
class livelock_detector {
public:
  /// Nodes report their progress only about 100 times per run. The limit must
  /// be far above the number of views that a healthy run has between two
  /// reports.
  explicit livelock_detector(int64_t nodes) : limit_(1000 + 200 * nodes) {}

  /// Resets the count if the node has reached a new step. Steps that a
  /// restarted node repeats do not count.
  void record_step(node_id node, int64_t step) {
    if (auto& furthest = steps_[node]; step > furthest) {
      furthest = step;
      views_ = 0;
    }
  }

  /// Returns whether this view is the `limit`-th without progress. The
  /// coordinator then fails the run.
  [[nodiscard]] bool record_view() { return ++views_ == limit_; }

  int64_t limit() const noexcept { return limit_; }

private:
  int64_t limit_;
  int64_t views_ = 0;
  std::map<node_id, int64_t> steps_;
};

} // namespace caps
