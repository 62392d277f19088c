#pragma once

#include "actors/observation/run_event.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>

namespace caps {

/// A running weighted mean that skips missing values.
class weighted_mean {
public:
  void add(std::optional<double> x, double weight = 1) {
    if (!x || weight == 0)
      return;
    sum_ += weight * *x;
    weight_ += weight;
  }

  /// Empty until a value with a positive weight has been added.
  std::optional<double> value() const {
    return weight_ > 0 ? std::optional{sum_ / weight_} : std::nullopt;
  }

private:
  double sum_ = 0;
  double weight_ = 0;
};

/// Weight of `row.train` in a mean over nodes: its sample count, or 1 if that
/// was not recorded. Validation and test metrics need no weights, because all
/// nodes are evaluated on the same samples.
inline double train_weight(const metrics_row& row) {
  return static_cast<double>(std::max<int64_t>(1, row.train_samples));
}

} // namespace caps
