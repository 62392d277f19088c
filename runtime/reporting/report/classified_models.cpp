#include "runtime/reporting/report/classified_models.hpp"

#include "models/data/preprocessing.hpp"
#include "models/training/classification.hpp"
#include "runtime/os/jobs.hpp"
#include "runtime/reporting/report/final_metrics.hpp"

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// Returns the confusion matrix of each model on its test samples.
std::vector<confusion_matrix>
count_predictions(const run_plan& plan, const std::vector<final_model>& models,
                  const confusion_matrix& none, size_t threads) {
  const auto& test = plan.result.test;
  std::vector<std::pair<size_t, std::span<const int64_t>>> jobs;
  for (size_t i = 0; i < models.size(); ++i)
    for (auto chunk : evaluation_chunks(test.of(models[i].node).indices,
                                        plan.scenario.evaluation_batch_size))
      jobs.emplace_back(i, chunk);
  std::vector<confusion_matrix> parts(jobs.size(), none);
  run_jobs(jobs.size(), threads, nullptr, [&](size_t i) {
    const auto& model = models[jobs[i].first];
    auto chunk = test.of(model.node)
                   .data->gather(jobs[i].second, model.weights.scalar_type());
    parts[i]
      = confusion_of(plan.model->predict(model.weights, model.buffers, chunk));
  });
  std::vector<confusion_matrix> result(models.size(), none);
  for (size_t i = 0; i < jobs.size(); ++i)
    result[jobs[i].first] += parts[i];
  return result;
}

} // namespace

std::vector<classified_model> classify(const run_plan& plan,
                                       const finished_run& run,
                                       const std::vector<final_model>& models,
                                       const classification_settings& options) {
  const auto& samples = plan.result.test.common;
  if (samples.indices.empty() || samples.data->shape().classes == 0)
    return {};
  std::vector<classified_model> result;
  confusion_matrix none{samples.data->shape().classes};
  auto are_personal = plan.result.are_personal;
  if (are_personal)
    result.push_back({std::nullopt, "all personal models", none});
  else if (auto mean = mean_model(plan, run, models))
    result.push_back(
      {std::nullopt, "mean of all parameters",
       count_predictions(plan, {*mean}, none, options.threads).front()});
  auto lists_nodes = options.nodes || result.empty();
  if (lists_nodes || are_personal) {
    auto counts = count_predictions(plan, models, none, options.threads);
    for (size_t i = 0; i < models.size(); ++i) {
      auto node = models[i].node;
      if (are_personal && !std::ranges::binary_search(run.excluded_nodes, node))
        result.front().counts += counts[i];
      if (lists_nodes && !plan.result.test.of(node).indices.empty())
        result.push_back({node, name_of(run, node), counts[i]});
    }
  }
  if (plan.data.transform != nullptr)
    for (auto& x : result)
      x.class_names = plan.data.transform->class_names;
  return result;
}

} // namespace caps
