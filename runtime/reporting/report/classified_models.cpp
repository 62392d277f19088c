#include "runtime/reporting/report/classified_models.hpp"

#include "models/data/preprocessing.hpp"
#include "models/training/classification.hpp"
#include "runtime/engine/cluster.hpp"
#include "runtime/os/jobs.hpp"
#include "runtime/reporting/report/final_metrics.hpp"

#include <algorithm>
#include <utility>

namespace caps {

std::vector<classified_model> classify(const run_plan& plan,
                                       const finished_run& run,
                                       const std::vector<final_model>& models,
                                       const classification_settings& options) {
  auto samples = test_samples(plan);
  if (samples.data == nullptr || samples.indices.empty()
      || samples.data->shape().classes == 0)
    return {};
  std::vector<final_model> all;
  std::vector<classified_model> result;
  confusion_matrix none{samples.data->shape().classes};
  if (auto mean = mean_model(plan, run, models)) {
    all.push_back(std::move(*mean));
    result.push_back({std::nullopt, "mean of all parameters", none});
  }
  if (options.nodes || all.empty())
    for (const auto& model : models) {
      all.push_back(model);
      result.push_back({model.node, name_of(run, model.node), none});
    }
  if (plan.data.transform != nullptr)
    for (auto& x : result)
      x.class_names = plan.data.transform->class_names;
  auto chunks
    = evaluation_chunks(samples.indices, plan.scenario.evaluation_batch_size);
  std::vector<confusion_matrix> parts(all.size() * chunks.size(), none);
  run_jobs(parts.size(), options.threads, nullptr, [&](size_t i) {
    const auto& model = all[i / chunks.size()];
    auto chunk = samples.data->gather(chunks[i % chunks.size()],
                                      model.weights.scalar_type());
    parts[i]
      = confusion_of(plan.model->predict(model.weights, model.buffers, chunk));
  });
  for (size_t i = 0; i < parts.size(); ++i)
    result[i / chunks.size()].counts += parts[i];
  return result;
}

} // namespace caps
