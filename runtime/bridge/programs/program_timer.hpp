#pragma once

#include "actors/compute/compute_model.hpp"
#include "actors/node/node_context.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace caps {

/// Converts the work of a launched program (a user's script or Flower app) on
/// one node to simulated time.
class program_timer {
public:
  using duration = node_context::duration;

  /// @param node must outlive this object
  explicit program_timer(node_context& node)
    : node_(node), recorded_(node.speed().trace_times) {}

  /// Returns the simulated time of the node's next computation. With
  /// `compute.peak_tflops`, the time follows from `flops`. Otherwise it follows
  /// from `steps`, which may be a fraction, and the time of each whole step is
  /// drawn from the compute model.
  duration modeled(double steps, double flops);

  /// Returns the time of the node's next computation, which took `seconds` of
  /// CPU time. A replay gets the recorded time instead.
  duration measured(double seconds);

private:
  duration time_of_steps(double steps);

  node_context& node_;
  /// The original run's measured times, which a replay passes in as the compute
  /// model's trace.
  std::shared_ptr<const std::vector<duration>> recorded_;
  /// Steps or computations begun so far.
  size_t count_ = 0;
  /// The time of the current step, and the ticks that it has left. A tick is a
  /// fixed fraction of a step, so that partial steps add up exactly.
  duration step_time_{0};
  int64_t ticks_left_ = 0;
  /// The fraction of a tick that has yet to be charged.
  double remainder_ = 0;
};

/// Returns the simulated time of one FLOP; 0 for a device without a peak rate.
double seconds_per_flop(const compute_model& device);

/// Converts a number of seconds from a program.
/// @throws error unless it is from 0 to ten years
node_context::duration program_duration(double seconds);

} // namespace caps
