#pragma once

#include "messages/base/options.hpp"

#include <cmath>
#include <cstdint>
#include <limits>
#include <string>

namespace caps {

/// The options of the scenario's [stopping] table, for early stopping.
struct stopping_options {
  /// A column of metrics.csv, a metric without a split, or "auto".
  std::string metric = "auto";
  /// "min", "max" or "auto".
  std::string mode = "auto";
  /// In evaluations; 0 disables early stopping.
  int64_t patience = 0;
  double min_delta = 0;
  /// Infinite for none.
  double target = std::numeric_limits<double>::infinity();

  bool has_target() const noexcept { return std::isfinite(target); }
  bool is_enabled() const noexcept { return patience > 0 || has_target(); }

  void describe(option_visitor& visitor);
};

} // namespace caps
