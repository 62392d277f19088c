// Adapts the skip threshold of the `caps` compressor, which skips a layer or
// block if at least that percentage of its elements is unchanged. A lower
// threshold therefore skips more.

#pragma once

#include <cstdint>
#include <span>

namespace caps {

/// Options of the adaptive CaPS skip threshold: the percentage of unchanged
/// elements at or above which a layer is skipped. Defaults follow CaPS-Learn;
/// the initial value is that of its published run.
struct skip_threshold_options {
  /// Initial threshold.
  double unchange_rate = 10;
  /// Change per adjustment, in percentage points.
  double adjust_rate = 1;
  /// Minimum threshold.
  double lower_bound = 5;
  /// Maximum threshold.
  double max_bound = 50;
  /// Messages between adjustments.
  int64_t scheduling_freq = 1000;
  /// Number of recent metric values that an adjustment considers.
  int64_t history_length = 10;
};

/// Whether the threshold is adjusted before the message with the zero-based
/// number `step`. False for 0.
bool adjusts_at(const skip_threshold_options& options, int64_t step);

/// Returns the adjusted threshold. If the last `history_length` metrics never
/// increase, the threshold falls by `adjust_rate`, so that more is skipped.
/// Otherwise it rises. As in CaPS-Learn, fewer than two metrics count as no
/// increase, and NaN counts as an increase.
/// @param metrics oldest first, such as the mean training loss per interval
double next_threshold(const skip_threshold_options& options, double threshold,
                      std::span<const double> metrics);

} // namespace caps
