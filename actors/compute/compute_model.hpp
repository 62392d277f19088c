#pragma once

#include "messages/base/options.hpp"
#include "messages/base/random_stream.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// A node's simulated speed, from the scenario's [compute] table. It gives the
/// time of each gradient computation, and of the optimizer steps and
/// compression in between.
struct compute_model {
  using duration = std::chrono::nanoseconds;

  /// Mean simulated time per mini-batch. Planning replaces it if there is
  /// another `source`. The real clock uses the actual compute time instead.
  duration step_time = std::chrono::milliseconds{10};
  /// Standard deviation of the step time (normal, clamped at 0).
  duration step_time_std{0};
  /// Slowdown factor of the node, on both clocks.
  double slowdown = 1;
  /// Mean of an additional delay per gradient, on both clocks.
  duration delay{0};
  /// Standard deviation of the delay (normal, clamped at 0).
  duration delay_std{0};
  /// Path of a file of step times (seconds, one per line) that replaces
  /// `step_time` and `step_time_std`; empty for none.
  std::string trace{};
  /// The step times loaded by `read_trace`.
  std::shared_ptr<const std::vector<duration>> trace_times{};
  /// Trace index of the node's first gradient. Planning staggers it, so that
  /// nodes that share a trace are not slow at the same steps.
  size_t trace_start = 0;
  /// The device's peak rate in 10^12 FLOP/s; 0 for a step time that does not
  /// follow from FLOPs.
  double peak_tflops = 0;
  /// Model FLOPs utilization (Chowdhery et al., "PaLM", 2022, section 4.1).
  double mfu = 0.4;
  /// FLOPs per mini-batch; with 0, planning derives them from the large model
  /// of [target], or from a model that trains on text.
  double flops = 0;
  /// Whether to measure the step time before the run, and the measured time,
  /// which is 0 until then.
  bool measure = false;
  duration measured_step_time{0};
  /// The device's memory bandwidth, such as "3TB/s". See `parse_bandwidth`.
  std::string memory_bandwidth = "unlimited";
  /// Simulated time per byte of memory traffic, scaled to the target model.
  /// Planning derives it from `memory_bandwidth`.
  double seconds_per_byte = 0;
  /// Simulated time per compressed byte, from `network.compression_rates`.
  double seconds_per_compressed_byte = 0;
  /// The name and number of the node's GPUs, in place of `peak_tflops`, which
  /// planning then derives.
  std::string gpu = "none";
  int64_t gpus = 1;

  void describe(option_visitor& visitor);

  /// @throws input_error if options conflict
  void check() const;

  /// Returns where the step time comes from: "default", "given", "trace",
  /// "measured" or "flops".
  std::string_view source() const;

  /// Returns `peak_tflops`, or that of all the node's GPUs.
  double total_tflops() const;

  /// Returns the memory of all the node's GPUs; 0 if they are not named.
  /// Planning only warns if the target model exceeds it.
  double memory_bytes() const;

  /// Loads the trace file, if any.
  /// @throws input_error see `read_times`
  void read_trace();

  /// Samples the simulated time of one gradient, including `slowdown`.
  /// @param gradients number of gradients the node has computed before
  /// @param batches accumulated mini-batches; a trace already includes them
  duration draw_step_time(random_stream& stream, size_t gradients,
                          size_t batches = 1) const;

  /// Draws the additional delay of one gradient.
  duration draw_delay(random_stream& stream) const;

  /// Returns the simulated time to read or write `bytes` of memory, and to
  /// compress `compressed_bytes`.
  duration work_time(double bytes, double compressed_bytes) const;
};

} // namespace caps
