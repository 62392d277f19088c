#pragma once

#include "messages/base/options.hpp"
#include "messages/types.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

namespace caps {

/// Measures how long membership changes stall a node: the longest gap between
/// updates and the duration of a state transfer, in simulated or elapsed time.
/// It triggers no timeout. The node reports these metrics, from which the run's
/// summary takes its availability statistics.
class stall_tracker {
public:
  using duration = std::chrono::nanoseconds;

  /// Records an update.
  void updated(duration now) {
    longest_ = std::max(longest_, now - last_);
    last_ = now;
  }

  /// Records that the joining node starts waiting for its state.
  void awaits_state(duration now) { transfer_start_ = now; }

  /// Records that the node has joined; earlier time does not count as a stall.
  void joined(duration now) {
    if (transfer_start_)
      transfer_ = now - *std::exchange(transfer_start_, std::nullopt);
    last_ = now;
  }

  /// Returns the metrics since the last call, in seconds, and resets them.
  std::vector<metric_value> take() {
    std::vector<metric_value> result{
      {"stall_seconds", "", 0, to_seconds(std::exchange(longest_, {}))}};
    if (transfer_)
      result.push_back({"state_transfer_seconds", "", 0,
                        to_seconds(*std::exchange(transfer_, std::nullopt))});
    return result;
  }

  void visit_state(state_visitor& visitor) {
    visit_value(visitor, "last", last_);
    visit_value(visitor, "longest", longest_);
    visit_value(visitor, "transfer_start", transfer_start_);
    visit_value(visitor, "transfer", transfer_);
  }

private:
  duration last_{0};
  duration longest_{0};
  std::optional<duration> transfer_start_;
  std::optional<duration> transfer_;
};

} // namespace caps
