// Fits the mean and deviation of a recorded run's step times, which `calibrate`
// writes to [compute]. A node that is significantly faster or slower than the
// median node can get its own values.

#include "runtime/experiments/calibration/compute_fit.hpp"

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// The running mean and variance of step times, in nanoseconds.
class step_sample {
public:
  void add(const std::vector<int64_t>& steps_of_node) {
    // The first step warms up caches, so skip it unless it is the only one.
    for (size_t i = steps_of_node.size() > 1; i < steps_of_node.size(); ++i) {
      auto step_time = static_cast<double>(steps_of_node[i]);
      auto delta = step_time - mean_; // Welford's algorithm
      mean_ += delta / ++count_;
      squares_ += delta * (step_time - mean_);
    }
  }

  double mean() const { return mean_; }

  /// Whether the means differ by 15 % and by three standard errors.
  bool differs_from(const step_sample& other) const {
    auto standard_error
      = std::sqrt(variance() / count_ + other.variance() / other.count_);
    return count_ > 1
           && std::abs(mean_ - other.mean_)
                > std::max(0.15 * other.mean_, 3 * standard_error);
  }

  /// Converts to the time of one mini-batch. A step accumulates `batches`.
  compute_model per_batch(double batches) const {
    auto microseconds = [](double x) {
      return std::chrono::microseconds{std::llround(std::max(0.0, x) / 1e3)};
    };
    compute_model result;
    result.step_time = microseconds(mean_ / batches);
    // The simulator clamps at 0, so a wider distribution would raise the mean.
    result.step_time_std = microseconds(
      std::min(std::sqrt(variance() / batches), mean_ / batches / 2));
    return result;
  }

private:
  double variance() const { return count_ > 1 ? squares_ / (count_ - 1) : 0; }

  double count_ = 0;
  double mean_ = 0;
  double squares_ = 0;
};

step_sample median_node(const run_timings& measured) {
  std::vector<step_sample> nodes;
  for (const auto& [id, steps] : measured.step_times)
    nodes.emplace_back().add(steps);
  std::ranges::sort(nodes, {}, &step_sample::mean);
  return nodes[(nodes.size() - 1) / 2];
}

} // namespace

compute_fit fit_compute(const run_timings& measured, int64_t batches,
                        bool per_node) {
  require_gradients(measured);
  // Nodes are compared with the median, which a straggler does not shift.
  auto typical = median_node(measured);
  compute_fit result;
  step_sample shared;
  for (const auto& [id, steps] : measured.step_times) {
    step_sample own;
    own.add(steps);
    if (per_node && own.differs_from(typical))
      result.nodes[id] = own.per_batch(static_cast<double>(batches));
    else
      shared.add(steps);
  }
  result.shared = shared.per_batch(static_cast<double>(batches));
  return result;
}

} // namespace caps
