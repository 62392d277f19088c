#pragma once

#include "messages/base/options.hpp"

#include <cmath>
#include <cstdint>
#include <limits>
#include <string>

namespace caps {

/// The options of the scenario's [stopping] table, for early stopping.
struct stopping_options {
  /// A column of metrics.csv such as "val_loss", a bare name such as "loss" (on
  /// the validation set, else the test set), or "auto" for `evaluation.metric`.
  std::string metric = "auto";
  /// "min", "max" or "auto".
  std::string mode = "auto";
  /// The run stops after this many evaluations in a row without an improvement;
  /// 0 for no such limit.
  int64_t patience = 0;
  /// The metric must improve by more than this to reset the patience.
  double min_delta = 0;
  /// The run stops once the metric is at least this good; infinite for none.
  double target = std::numeric_limits<double>::infinity();

  bool has_target() const noexcept { return std::isfinite(target); }
  bool is_enabled() const noexcept { return patience > 0 || has_target(); }

  void describe(option_visitor& visitor);
};

} // namespace caps
