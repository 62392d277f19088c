// Determines before training which metrics a run will report, if necessary by
// evaluating the initial weights. Checks that the metrics that [evaluation] and
// [stopping] select are among them, and decides whether higher or lower is
// better.

#include "runtime/engine/planning/metric_probe.hpp"

#include "actors/evaluation/model_scorer.hpp"
#include "actors/node/model/initial_weights.hpp"
#include "models/data/private_data.hpp"
#include "models/training/task_evaluation.hpp"
#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/step_probe.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace caps {

stopping_config stopping_of(const run_plan& plan) {
  return {plan.scenario.stopping, plan.metrics, plan.has_validation()};
}

metric_names declared_metrics(const run_plan& plan) {
  auto shape = plan.training.train_shape();
  metric_names result{loss_metric};
  if (shape.classes > 0)
    result.insert(accuracy_metric);
  if (shape.has_perplexity)
    result.insert(perplexity_metric);
  return result;
}

metric_names probe_metrics(const run_plan& plan) {
  auto samples = plan.has_validation() ? plan.result.validation.common
                                       : plan.result.test.common;
  if (samples.indices.empty() || samples.data->shape().classes > 0)
    return declared_metrics(plan);
  const auto& training = plan.training;
  auto initial = initial_weights{}.of(training, /*id=*/0);
  auto batch_size = plan.scenario.evaluation_batch_size;
  // One batch is enough to learn the names, unless the task has a metric such
  // as AUROC, which may be undefined for one batch.
  if (!plan.model->describe().has_whole_set_metrics
      && std::ssize(samples.indices) > batch_size)
    samples.indices.resize(static_cast<size_t>(batch_size));
  task_evaluation work{*plan.model,   initial.weights, initial.buffers,
                       *samples.data, samples.indices, batch_size};
  return to_metric_set(work.run_all()).names();
}

bool has_training_accuracy(const run_plan& plan) {
  if (!has_whole_samples(plan))
    return false;
  auto probe = probe_data(plan.data);
  const auto& data = *probe;
  if (data.shape().classes > 0)
    return true;
  auto tensors = probe_tensors(plan.training);
  auto samples = all_samples(std::min<int64_t>(2, data.size()));
  return plan.model->gradient(tensors, {data, samples})
    .metrics.contains("accuracy");
}

namespace {

/// @param key the scenario key that selects `name`
void check_reported(const run_plan& plan, std::string_view key,
                    const std::string& name) {
  if (declared_metrics(plan).contains(name))
    return;
  if (auto available = probe_metrics(plan); !available.contains(name))
    throw input_error(fmt::format("{}: the evaluation reports no metric '{}'; "
                                  "choose one of: {}",
                                  key, name, fmt::join(available, ", ")));
}

void check_stopping_metric(const run_plan& plan) {
  auto config = stopping_of(plan);
  auto split = config.split();
  auto refuse = [&](std::string_view reason) {
    throw input_error(fmt::format("stopping.metric: cannot monitor '{}': {}",
                                  config.options.metric, reason));
  };
  if (split == "mean_model_test_" && plan.result.is_server_partial)
    refuse("the server's model is not evaluated, because it lacks the personal "
           "and local tensors of model.tensors; monitor a test metric");
  if (split == "val_" && !config.has_validation)
    refuse("there is no validation set; set data.validation");
  auto has_own_tests = split == "test_" && !plan.result.test.own.empty();
  if (split.ends_with("test_") && plan.data.test == nullptr && !has_own_tests)
    refuse("there is no test set; set data.validation, or monitor train_loss");
  if (split == "mean_model_test_" && !plan.scenario.evaluation_mean_model)
    refuse("evaluation.mean_model is false");
  auto name = config.objective(declared_metrics(plan)).name;
  if (split != "train_") // those of a task are known only once it trains
    check_reported(plan, "stopping.metric", name);
  if (name == accuracy_metric && config.options.has_target()
      && config.options.target > 1)
    throw input_error(
      "stopping.target: accuracy is a fraction; use 0.9 for 90%");
}

} // namespace

metric_selection select_metrics(const scenario& scenario,
                                const metric_directions& of_task) {
  metric_selection result{scenario.evaluation_metric};
  for (const auto& [name, higher_is_better] : of_task)
    result.declare(name, higher_is_better);
  if (scenario.evaluation_mode != "auto")
    result.declare(result.name, scenario.evaluation_mode == "max");
  // `stopping.mode` counts only if nothing above has given its metric a
  // direction.
  auto monitored = stopping_config{scenario.stopping, result}.objective({});
  if (monitored.higher_is_better.has_value()
      && !result.objective(monitored.name).higher_is_better.has_value())
    result.declare(monitored.name, *monitored.higher_is_better);
  return result;
}

void check_metric_directions(const run_plan& plan,
                             const source_map& locations) {
  auto require_direction = [&](const std::string& table,
                               const metric_objective& metric) {
    if (metric.higher_is_better.has_value())
      return;
    check_selected_metrics(plan); // the name may be misspelled
    throw input_error(fmt::format(
      "{0}: {1}.metric: the metric '{2}' does not declare whether lower or "
      "higher values are better; add {1}.mode = \"min\" or {1}.mode = \"max\"",
      locations.location(table + ".metric"), table, metric.name));
  };
  auto available = declared_metrics(plan);
  require_direction("evaluation", plan.metrics.primary(available));
  require_direction("stopping", stopping_of(plan).objective(available));
}

std::string describe_directions(const run_plan& plan) {
  auto line = [](const char* table, const metric_objective& metric) {
    if (metric.higher_is_better
        == metric_selection{}.objective(metric.name).higher_is_better)
      return std::string{};
    auto is_max = metric.higher_is_better.value();
    return fmt::format(
      "{0}: {1} {2} is better ({0}.mode = \"{3}\" reverses this)\n", table,
      is_max ? "higher" : "lower", metric.name, is_max ? "min" : "max");
  };
  auto available = declared_metrics(plan);
  auto primary = plan.metrics.primary(available);
  auto monitored = stopping_of(plan).objective(available);
  auto result = line("evaluation", primary);
  if (monitored.name != primary.name
      || monitored.higher_is_better != primary.higher_is_better)
    result += line("stopping", monitored);
  return result;
}

/// May evaluate the model, so it is not a regular part of planning. Commands
/// call it before they train.
void check_selected_metrics(const run_plan& plan) {
  check_reported(plan, "evaluation.metric",
                 plan.metrics.primary(declared_metrics(plan)).name);
  if (plan.scenario.stopping.is_enabled())
    check_stopping_metric(plan);
}

} // namespace caps
