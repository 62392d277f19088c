#pragma once

#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/format/replayed_gradient.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace caps {

/// An anomaly has spread to a node once its loss or gradient norm exceeds all
/// values before the anomaly by this factor.
constexpr double affected_factor = 2;

/// No healthy batch exceeds all earlier ones by this factor.
constexpr double extreme_factor = 1000;

/// A gradient computation in a recording.
struct gradient_record : batch_result {
  /// The events that ended and started it.
  int64_t event = 0;
  int64_t cause = 0;
  int64_t node = 0;
  /// Counted from 1.
  int64_t step = 0;
};

/// Returns the largest ratio of corresponding values, ignoring unknown ones:
/// infinity if `measured` is not finite, and 0 without any ratio.
double excess_over(const batch_result& measured, const batch_result& reference);

/// Whether a log line reports a non-finite loss or gradient. The node rejects
/// such a result, so its event does not hold the values.
bool reports_rejected_gradient(std::string_view note);

/// The median training loss at three points of a run; NaN if it is unknown.
struct loss_trend {
  /// At the initial parameters.
  double initial = 0;
  /// In the best and in the last tenth of the run.
  double best = 0;
  double last = 0;
  /// The upper quartile in the last tenth. A classifier with exploded weights
  /// may have no loss at all on most batches.
  double last_high = 0;

  /// Whether the loss ends more than 10% below its initial value.
  bool has_fallen() const { return last < 0.9 * initial; }
  /// Whether the run has lost more than 5% of its best reduction in loss.
  bool has_relapsed() const { return last - best > 0.05 * (initial - best); }
};

/// Detects anomalies in the losses and gradient norms of a run or a fork, for
/// the diagnosis. It holds the gradients of all nodes in event order. Positions
/// are indices into `records`.
///
/// A single value is compared with the maximum before it, because small batches
/// have heavy tails. Trends are medians over all nodes, so that a minority of
/// nodes or batches cannot move them.
class gradient_history {
public:
  explicit gradient_history(recording_file& file);
  explicit gradient_history(std::vector<gradient_record> records);

  const std::vector<gradient_record>& records() const { return records_; }

  /// The number of records that amounts to about one step of all active nodes.
  size_t block() const { return block_; }

  /// The number of nodes that compute at the same time, at the start.
  size_t concurrency() const { return initial_; }

  const loss_trend& trend() const { return trend_; }

  /// Whether the mean loss of the run's last quarter is well above that of an
  /// earlier one.
  bool has_mean_risen() const;

  /// The first gradient whose loss or norm is not finite, or far above all
  /// earlier ones. The threshold is higher if the run learned normally despite
  /// the spike, and lower if its loss never fell. A moderate spike after which
  /// the node returns to normal never counts.
  std::optional<size_t> spike() const { return spike_; }

  /// The first extreme value, without the allowance for noisy first values.
  /// Corrupt samples that occur from the start look like such noise.
  std::optional<size_t> early_spike() const;

  /// The position at which the anomaly begins: the earlier of the spike and the
  /// start of a rise in the median loss. A rise counts only if the loss
  /// exploded or stayed high.
  std::optional<size_t> onset() const {
    return rise_ && (!spike_ || rise_ < spike_) ? rise_ : spike_;
  }

  /// Returns the largest loss and norm before `position`. The first gradients,
  /// which use the initial parameters, are compared with their median instead.
  batch_result normal_before(size_t position) const;

  /// Returns, for each node whose gradient norms jump to a multiple of the
  /// others' and stay there, the position of the jump, in ascending order.
  std::vector<size_t> outliers() const;

private:
  std::vector<double> values(double batch_result::* field, size_t begin,
                             size_t end) const;
  /// Returns the median of the known values in [begin, end), or NaN.
  double median(double batch_result::* field, size_t begin, size_t end) const;
  /// Estimates the standard deviation of the logarithm of the first values.
  double early_noise(double batch_result::* field) const;
  std::optional<size_t> find_spike(batch_result factors,
                                   bool allows_noise = true) const;
  /// Whether a spike is moderate, and its node's next values are normal again.
  bool is_isolated(size_t position, const batch_result& normal) const;
  /// Finds a spike at the lower threshold, for a run whose loss never fell.
  std::optional<size_t> find_burst() const;
  void find_trend();
  std::optional<size_t> find_rise() const;

  std::vector<gradient_record> records_;
  /// The number of first records, which all used the initial parameters.
  size_t initial_ = 0;
  size_t block_ = 0;
  /// A tenth of the records, but at least two blocks.
  size_t window_ = 0;
  size_t best_window_ = 0;
  loss_trend trend_;
  std::optional<size_t> spike_;
  std::optional<size_t> rise_;
};

} // namespace caps
