// Decides for the evaluator after each cut (one evaluation of all result
// models, at a position such as epoch 3) whether the run ends early.

#include "actors/evaluation/early_stopping.hpp"

#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <utility>

namespace caps {

void early_stopping::note_spent_budget(int64_t position) {
  budget_spent_at_ = std::min(position, budget_spent_at_.value_or(position));
}

bool early_stopping::stops_after(const std::vector<metrics_row>& rows,
                                 uint64_t model_steps, bool is_last) {
  if (rows.empty())
    return false;
  stopping_report report;
  for (const auto& row : rows) {
    report.position = row.position;
    report.step = std::max(report.step, row.step);
  }
  // If a round is longer than the evaluation interval, the same models are
  // scored again. With evaluations by time, that costs no patience. With epochs
  // or steps it does, except that the initial model must not end the run.
  auto is_repeated = std::exchange(model_steps_, model_steps) == model_steps
                     && (config_->times.has_interval() || model_steps == 0);
  run_metrics metrics{{.has_parts = config_->result.is_joined()}};
  if (config_->stopping.options.is_enabled())
    report.reason = rule_.add(config_->stopping, metrics.aggregate(rows),
                              report.position, report.step, is_repeated);
  if (report.reason.empty() && budget_spent_at_
      && report.position >= *budget_spent_at_)
    report.reason = "epsilon";
  if (report.reason.empty() && config_->finish_requested != nullptr
      && *config_->finish_requested)
    report.reason = "callback";
  // If training ends with this cut anyway, that is no early stop.
  if (report.reason.empty() || is_last)
    return false;
  stopped_at_ = report.position;
  report.best = rule_.best();
  config_->observer->notify(report);
  return true;
}

void early_stopping::report_best() const {
  if (config_->stopping.options.is_enabled())
    config_->observer->notify(stopping_report{"", 0, 0, rule_.best()});
}

void early_stopping::visit_state(state_visitor& visitor) {
  visit_value(visitor, "model_steps", model_steps_);
  auto spent_at = budget_spent_at_.value_or(-1);
  visit_value(visitor, "budget_spent_at", spent_at);
  budget_spent_at_ = spent_at < 0 ? std::nullopt : std::optional{spent_at};
  visit_added(visitor, "stopping", [&] { rule_.visit_state(visitor); });
}

} // namespace caps
