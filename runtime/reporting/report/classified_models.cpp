// Computes the confusion matrices for a run's report. It runs the final models
// on the test samples. Personal models are those that are meant to differ
// between nodes.

#include "runtime/reporting/report/classified_models.hpp"

#include "messages/base/errors.hpp"
#include "models/data/preprocessing.hpp"
#include "models/training/evaluation.hpp"
#include "runtime/os/jobs.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <utility>

namespace caps {

namespace {

/// Bounds the confusion matrices of a report to 400 MB.
constexpr int64_t confusion_cells_max = 50'000'000;

void check_confusion_size(int64_t classes, int64_t matrices) {
  if (classes > confusion_cells_max / matrices / classes)
    throw input_error(fmt::format(
      "the confusion matrices would have {0} x {1} x {1} cells, but the limit "
      "is {2}",
      matrices, classes, confusion_cells_max));
}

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
  std::vector<confusion_matrix> result(models.size(), none);
  std::mutex counting;
  run_jobs(jobs.size(), threads, nullptr, [&](size_t i) {
    const auto& model = models[jobs[i].first];
    auto chunk = test.of(model.node)
                   .data->gather(jobs[i].second, model.weights.scalar_type());
    auto predicted = plan.model->predict(model.weights, model.buffers, chunk);
    std::lock_guard lock{counting};
    result[jobs[i].first] += confusion_of(predicted);
  });
  return result;
}

} // namespace

std::vector<classified_model> classify(const run_plan& plan,
                                       const finished_run& run,
                                       const std::vector<final_model>& models,
                                       bool each_node, size_t threads) {
  const auto& samples = plan.result.test.common;
  if (samples.indices.empty() || samples.data->shape().classes == 0)
    return {};
  // The first entry stands for the whole run. Personal models are not averaged,
  // so their matrices are summed instead, which needs every node's matrix.
  std::vector<classified_model> result;
  auto are_personal = plan.result.are_personal;
  auto mean = are_personal ? std::nullopt : mean_model(plan, run, models);
  auto counts_nodes = each_node || !mean;
  auto classes = samples.data->shape().classes;
  check_confusion_size(classes, 1 + (counts_nodes ? std::ssize(models) : 0));
  confusion_matrix none{classes};
  if (are_personal)
    result.push_back({std::nullopt, "all personal models", none});
  else if (mean)
    result.push_back({std::nullopt, "mean of all parameters",
                      count_predictions(plan, {*mean}, none, threads).front()});
  auto lists_nodes = each_node || result.empty();
  if (counts_nodes) {
    auto counts = count_predictions(plan, models, none, threads);
    for (size_t i = 0; i < models.size(); ++i) {
      auto node = models[i].node;
      if (are_personal && !std::ranges::binary_search(run.excluded_nodes, node))
        result.front().counts += counts[i];
      if (lists_nodes && !plan.result.test.of(node).indices.empty())
        result.push_back(
          {node, run.outline.roles.name_of(node), std::move(counts[i])});
    }
  }
  if (plan.data.transform != nullptr)
    for (auto& model : result)
      model.class_names = plan.data.transform->class_names;
  return result;
}

} // namespace caps
