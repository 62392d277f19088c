#pragma once

#include "actors/compute/compute_model.hpp"
#include "models/tensor/memory_traffic.hpp"

#include <chrono>
#include <optional>

namespace caps {

class state_visitor;

/// Charges a node simulated time for optimizer steps and compression.
///
/// Handlers run in zero simulated time. Their memory traffic is therefore
/// converted to a backlog: time for which the device stays busy. The node's
/// next messages and its next gradient wait for the backlog. For example,
/// moving 3 GB at 1 TB/s delays them by 3 ms. Work during a gradient
/// computation is added to the backlog when that computation ends.
///
/// Times are those of `node_context::now`.
class device_timeline {
public:
  using duration = std::chrono::nanoseconds;

  /// @param speed must outlive this object
  explicit device_timeline(const compute_model& speed) : speed_(speed) {}

  /// Collects the memory traffic of a handler while the result exists.
  memory_traffic_scope collect() {
    return memory_traffic_scope{&bytes_, &compressed_bytes_};
  }

  /// Schedules the work collected since the last call.
  /// @returns the time from `now` until the device has done all such work
  duration backlog(duration now);

  /// Starts a gradient computation after the backlog, and returns that delay.
  duration begin_gradient(duration now);

  /// Ends the gradient computation, and returns its duration without the delay
  /// at its start.
  duration end_gradient(duration now);

  /// Notes that the gradient is finished, but that its node has to wait for a
  /// full edge. The time from the first such call on is not compute time.
  void stall(duration now) { stalled_at_ = stalled_at_.value_or(now); }

  bool is_stalled() const noexcept { return stalled_at_.has_value(); }

  /// Discounts the time for which a finished gradient has waited for its node.
  void exclude_wait(duration time) noexcept { gradient_start_ += time; }

  /// @pre `backlog` has scheduled all collected work
  void visit_state(state_visitor& visitor);

private:
  const compute_model& speed_;
  double bytes_ = 0;
  double compressed_bytes_ = 0;
  duration busy_until_{0};
  duration gradient_start_{0};
  std::optional<duration> stalled_at_;
  /// The work scheduled since the last `begin_gradient`.
  duration preempted_{0};
};

} // namespace caps
