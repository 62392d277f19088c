#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace caps {

/// A run's metric by evaluated epoch. The rules below prefer larger values, so
/// they are given `metric_objective::score`.
using learning_curve = std::map<int64_t, double>;

/// The early stopping policy of a hyperparameter search.
struct stopping_rule {
  enum class kind : uint8_t {
    none,
    /// Stops a trial whose best value so far is below the median of the other
    /// trials at the same epoch (Golovin et al., "Google Vizier", 2017).
    median,
    /// Successive halving: each rung promotes the best 1/eta of the
    /// configurations (Jamieson and Talwalkar, "Non-stochastic best arm
    /// identification", 2016).
    halving,
  };

  kind what = kind::none;
  /// First epoch at which trials are compared.
  int64_t min_epochs = 1;
  /// Reduction factor of successive halving: 1/eta of the configurations train
  /// eta times as long.
  int64_t eta = 3;

  explicit operator bool() const noexcept { return what != kind::none; }
};

/// Minimum number of other trials for the median rule to apply.
inline constexpr size_t median_trials_min = 3;

/// Returns the best value up to `epoch`, if any.
std::optional<double> best_until(const learning_curve& x, int64_t epoch);

/// Returns the first value at or after `epoch`, or else the last value;
/// `nullopt` for an empty curve.
std::optional<double> value_at(const learning_curve& x, int64_t epoch);

/// Whether the best value so far is below the median of the other trials' best
/// values at `epoch`. Ignores trials that never reached `epoch`, and returns
/// false if fewer than `median_trials_min` remain.
bool is_below_median(const learning_curve& own, int64_t epoch,
                     const std::vector<const learning_curve*>& others);

/// Returns the epochs below `epochs` at which configurations are pruned:
/// min_epochs * eta^k for k = 0, 1, ...
std::vector<int64_t> rungs_of(const stopping_rule& rule, int64_t epochs);

/// Returns the indices of the best 1/eta of `values` (at least one), in
/// ascending order. Ties favor lower indices; missing values are never
/// promoted.
std::vector<size_t>
select_promoted(const std::vector<std::optional<double>>& values, int64_t eta);

} // namespace caps
