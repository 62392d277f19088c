#include "runtime/engine/metric_probe.hpp"

#include "actors/evaluation/evaluator.hpp"
#include "actors/node/initial_weights.hpp"
#include "models/data/private_data.hpp"
#include "runtime/engine/cluster.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <numeric>
#include <vector>

namespace caps {

metric_names declared_metrics(const run_plan& plan) {
  const auto& shape = plan.data.train->shape();
  metric_names result{loss_metric};
  if (shape.classes > 0)
    result.insert(accuracy_metric);
  if (shape.has_perplexity)
    result.insert(perplexity_metric);
  return result;
}

metric_names probe_metrics(const run_plan& plan) {
  auto samples = plan.validation_samples.empty()
                   ? test_samples(plan)
                   : sample_set{plan.data.train, plan.validation_samples};
  if (samples.indices.empty() || samples.data->shape().classes > 0)
    return declared_metrics(plan);
  const auto& training = plan.training;
  auto initial = initial_weights{}.of(training, 0);
  auto chunks
    = evaluation_chunks(samples.indices, plan.scenario.evaluation_batch_size);
  auto sum = plan.model->evaluate(initial.weights, initial.buffers,
                                  *samples.data, chunks.front(), 1);
  return to_metric_set(to_evaluation(sum, samples.data->shape())).names();
}

bool has_training_accuracy(const run_plan& plan) {
  auto probe = probe_data(plan.data);
  const auto& data = *probe;
  if (data.shape().classes > 0)
    return true;
  auto initial = initial_weights{}.of(plan.training, 0);
  gradient_tensors tensors{.weights = initial.weights,
                           .gradient = initial.weights.clone(),
                           .buffers = initial.buffers.clone()};
  std::vector<int64_t> samples(
    static_cast<size_t>(std::min<int64_t>(2, data.size())));
  std::iota(samples.begin(), samples.end(), 0);
  return plan.model->gradient(tensors, {data, samples})
    .metrics.contains("accuracy");
}

void check_primary_metric(const run_plan& plan) {
  const auto& selection = plan.scenario.evaluation_metric;
  auto declared = declared_metrics(plan);
  auto name = selection.primary(declared).name;
  if (declared.contains(name))
    return;
  if (auto available = probe_metrics(plan); !available.contains(name))
    throw input_error(fmt::format("evaluation.metric: the evaluation reports "
                                  "no metric '{}'; choose one of: {}",
                                  selection.name, fmt::join(available, ", ")));
}

} // namespace caps
