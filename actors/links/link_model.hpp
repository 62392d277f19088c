#pragma once

#include "messages/base/options.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

namespace caps {

/// Latency, bandwidth and fault rates of one direction of an edge, from the
/// scenario's [link] table. `link_traffic` applies them to messages.
struct link_model {
  using duration = std::chrono::nanoseconds;

  /// Mean time from sending to delivery.
  duration latency{0};
  /// Latency variation. With 0, messages arrive in send order unless `reorder`
  /// delays them.
  duration jitter{0};
  /// "gaussian": `jitter` is the standard deviation. "uniform": `jitter` is the
  /// half-width. Latencies are clamped at 0.
  std::string distribution = "gaussian";
  /// Bytes per second; messages of one link queue behind each other. 0 for no
  /// limit.
  double bandwidth = 0;
  /// Probability that a message is lost.
  double drop = 0;
  /// Probability that a message arrives twice.
  double duplicate = 0;
  /// Probability that a message is held back by `reorder_delay`.
  double reorder = 0;
  duration reorder_delay{0};
  /// Path of a file of latencies (seconds, one per line) that replaces
  /// `latency` and `jitter`; empty for none.
  std::string trace{};
  /// The latencies loaded by `read_trace`.
  std::shared_ptr<const std::vector<duration>> trace_latencies{};
  /// Trace index of the first message. The trace repeats, and planning starts
  /// the links that share one at different points.
  size_t trace_start = 0;

  bool operator==(const link_model&) const = default;

  /// Whether delivery is immediate and reliable.
  bool ideal() const noexcept;

  void describe(option_visitor& visitor);

  /// @throws input_error if options conflict or a time exceeds one day
  void check() const;

  /// Loads the trace file, if any.
  /// @throws input_error see `read_times`
  void read_trace();
};

} // namespace caps
