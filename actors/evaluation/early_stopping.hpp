#pragma once

#include "actors/evaluation/evaluator_config.hpp"

#include <optional>
#include <vector>

namespace caps {

/// Decides after each cut (one evaluation of all result models) whether the run
/// ends early: by [stopping], because a privacy budget is spent, or at the
/// request of a callback.
///
/// The models of the deciding cut are the result of the run. Later progress is
/// discarded, so that the result does not depend on how quickly nodes stop.
class early_stopping {
public:
  /// @param config must outlive this object
  void attach(const evaluator_config& config) { config_ = &config; }

  /// Notes that a node had spent its privacy budget by `position`, the number
  /// of an epoch, step, round or time interval.
  void note_spent_budget(int64_t position);

  bool is_budget_spent() const noexcept { return budget_spent_at_.has_value(); }

  /// Judges the rows of one cut, and reports a stop to the observer.
  /// @param model_steps the sum of the steps that produced its models
  /// @param is_last whether training ends there anyway
  /// @returns whether the run stops; the caller then reports the final models
  bool stops_after(const std::vector<metrics_row>& rows, uint64_t model_steps,
                   bool is_last);

  /// The position of the deciding cut, once there is one.
  std::optional<int64_t> stopped_at() const noexcept { return stopped_at_; }

  /// Reports the best evaluation of a run that was not stopped.
  void report_best() const;

  void visit_state(state_visitor& visitor);

private:
  const evaluator_config* config_ = nullptr;
  stopping_rule rule_;
  /// The `model_steps` of the previous cut, to recognize unchanged models.
  /// With evaluations by time, scoring them again costs no patience.
  uint64_t model_steps_ = 0;
  std::optional<int64_t> stopped_at_;
  std::optional<int64_t> budget_spent_at_;
};

} // namespace caps
