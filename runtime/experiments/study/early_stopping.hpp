#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace caps {

/// A run's metric by position (an epoch or global step). The rules below prefer
/// larger values, so they are given `metric_objective::score`.
using learning_curve = std::map<int64_t, double>;

/// The early stopping policy of a hyperparameter search.
struct stopping_rule {
  enum class kind : uint8_t {
    none,
    /// Stops a trial whose best value so far is below the median of the other
    /// trials at the same position (Golovin et al., "Google Vizier", 2017).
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
  /// Replaces `min_epochs` for runs that count steps; 0 if it is not set.
  int64_t min_steps = 0;

  explicit operator bool() const noexcept { return what != kind::none; }
};

/// Minimum number of other trials for the median rule to apply.
inline constexpr size_t median_trials_min = 3;

/// Returns the best value up to `position`, if any.
std::optional<double> best_until(const learning_curve& x, int64_t position);

/// Returns the first value at or after `position`, or else the last value;
/// `nullopt` for an empty curve.
std::optional<double> value_at(const learning_curve& x, int64_t position);

/// Whether the best value so far is below the median of the other trials' best
/// values at `position`. Ignores trials that never reached `position`, and
/// returns false if fewer than `median_trials_min` remain.
bool is_below_median(const learning_curve& own, int64_t position,
                     const std::vector<const learning_curve*>& others);

/// Returns the positions below `length` at which configurations are pruned:
/// first * eta^k for k = 0, 1, ...
std::vector<int64_t> rungs_of(int64_t first, int64_t eta, int64_t length);

/// Returns the indices of the best 1/eta of `values` (at least one), in
/// ascending order. Ties favor lower indices; missing values are never
/// promoted.
std::vector<size_t>
select_promoted(const std::vector<std::optional<double>>& values, int64_t eta);

} // namespace caps
