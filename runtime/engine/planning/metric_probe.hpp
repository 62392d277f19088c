#pragma once

#include "actors/evaluation/stopping_rule.hpp"
#include "actors/observation/metric_set.hpp"
#include "runtime/engine/planning/plan.hpp"

// Determines before training which metrics a run will report, and the direction
// of each: whether higher or lower is better.

namespace caps {

/// Returns the scenario's stopping rule.
stopping_config stopping_of(const run_plan& plan);

/// Returns the metrics that follow from the data's shape, without running the
/// model. A Python task may report more, which `probe_metrics` finds.
metric_names declared_metrics(const run_plan& plan);

/// Returns the metrics that a run will report. Unless the model is a built-in
/// classifier, this evaluates the initial weights, on one batch if possible.
metric_names probe_metrics(const run_plan& plan);

/// Whether training steps report an accuracy. Unless the model is a built-in
/// classifier, this computes one gradient with the initial weights.
bool has_training_accuracy(const run_plan& plan);

/// Decides the direction of each metric. In order of precedence, it comes from
/// `evaluation.mode`, the task, the built-in metrics and `stopping.mode`.
metric_selection select_metrics(const scenario& scenario,
                                const metric_directions& of_task);

/// @throws input_error if `evaluation.metric` or `stopping.metric` has no
///   direction
void check_metric_directions(const run_plan& plan, const source_map& locations);

/// Returns a line with the direction of `evaluation.metric`, and one for
/// `stopping.metric` if it differs. Omits the directions that are built in.
std::string describe_directions(const run_plan& plan);

/// @throws input_error if the run will not report `evaluation.metric` or
///   `stopping.metric`
void check_selected_metrics(const run_plan& plan);

} // namespace caps
