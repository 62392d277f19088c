#pragma once

#include "runtime/experiments/study/study_run.hpp"

#include <vector>

namespace caps {

/// Schedules one column of a hyperparameter search by successive halving
/// (Jamieson and Talwalkar 2016). Decisions depend only on the runs' metric
/// values.
class halving {
public:
  /// The runs of one configuration.
  using setting = std::vector<study_run*>;

  /// @param settings configurations in row order; the runs must outlive this
  ///   object
  halving(const stopping_rule& rule, std::vector<setting> settings,
          metric_objective objective = {});

  /// Returns the runs to train up to position `until()`; empty once the search
  /// is complete. Marks pruned runs as stopped.
  std::vector<study_run*> next();

  /// Target position of the current rung; 0 means train to completion.
  int64_t until() const;

private:
  void prune_rung();

  int64_t eta_;
  metric_objective objective_;
  std::vector<setting> settings_;
  std::vector<int64_t> rungs_;
  size_t rung_ = 0;
};

} // namespace caps
