#pragma once

#include "messages/base/options.hpp"
#include "messages/base/random_stream.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

namespace caps {

/// Models the time a node takes to compute one gradient.
struct compute_model {
  using duration = std::chrono::nanoseconds;

  /// Mean simulated time per mini-batch. The real clock uses the actual compute
  /// time instead.
  duration step_time = std::chrono::milliseconds{10};
  /// Standard deviation of the step time (normal, clamped at 0).
  duration step_time_std{0};
  /// Slowdown factor of the node, on both clocks.
  double slowdown = 1;
  /// Mean of an additional delay per gradient, on both clocks.
  duration delay{0};
  /// Standard deviation of the delay (normal, clamped at 0).
  duration delay_std{0};
  /// Path of a step time trace that replaces `step_time` and `step_time_std`;
  /// empty for none.
  std::string trace{};
  /// The step times loaded by `read_trace`.
  std::shared_ptr<const std::vector<duration>> trace_times{};
  /// Trace index of the node's first gradient.
  size_t trace_start = 0;

  void describe(option_visitor& visitor);

  /// @throws input_error if options conflict
  void check() const;

  /// Loads the trace file, if any.
  /// @throws input_error see `read_times`
  void read_trace();

  /// Samples the simulated time of one gradient.
  /// @param gradients number of gradients the node has computed before
  /// @param batches accumulated mini-batches; a trace already includes them
  duration draw_step_time(random_stream& stream, size_t gradients,
                          size_t batches = 1) const;

  /// Draws the additional delay of one gradient.
  duration draw_delay(random_stream& stream) const;
};

} // namespace caps
