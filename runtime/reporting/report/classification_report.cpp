#include "runtime/reporting/report/classification_report.hpp"

#include "models/data/preprocessing.hpp"
#include "models/training/classification.hpp"
#include "runtime/engine/cluster.hpp"
#include "runtime/os/jobs.hpp"
#include "runtime/reporting/report/confusion_figure.hpp"
#include "runtime/reporting/report/final_metrics.hpp"

#include <algorithm>
#include <utility>

namespace caps {

std::vector<classified_model> classify(const run_plan& plan,
                                       const finished_run& run,
                                       const std::vector<final_model>& models,
                                       const classification_settings& how) {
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
  if (how.nodes || all.empty())
    for (const auto& x : models) {
      all.push_back(x);
      result.push_back({x.node, name_of(run, x.node), none});
    }
  if (plan.data.transform != nullptr)
    for (auto& x : result)
      x.class_names = plan.data.transform->class_names;
  auto chunks
    = evaluation_chunks(samples.indices, plan.content.evaluation_batch_size);
  std::vector<confusion_matrix> parts(all.size() * chunks.size(), none);
  run_jobs(parts.size(), how.threads, nullptr, [&](size_t i) {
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

report_table classification_table(const confusion_matrix& counts,
                                  const std::vector<std::string>& names) {
  report_table result{"classification",
                      "Classification report",
                      {{"class", "class"},
                       {"precision", "precision"},
                       {"recall", "recall"},
                       {"F1", "f1"},
                       {"samples", "samples"}}};
  auto add = [&](std::string name, const class_metrics& x) {
    result.add({cell_of(std::move(name)), cell_of(x.precision, 4),
                cell_of(x.recall, 4), cell_of(x.f1, 4), cell_of(x.samples)});
  };
  for (int64_t i = 0; i < counts.classes(); ++i)
    add(class_label(names, i), class_metrics_of(counts, i));
  add("mean of the classes", mean_class_metrics(counts, false));
  add("mean of the samples", mean_class_metrics(counts, true));
  return result;
}

report_table model_table(const std::vector<classified_model>& models) {
  report_table result{"models",
                      "Classification by model",
                      {{"parameters", "parameters"},
                       {"samples", "samples"},
                       {"correct", "correct"},
                       {"accuracy %", "accuracy"},
                       {"macro precision", "precision"},
                       {"macro recall", "recall"},
                       {"macro F1", "f1"}}};
  for (const auto& x : models) {
    auto mean = mean_class_metrics(x.counts, false);
    auto total = static_cast<double>(x.counts.total());
    result.add(
      {cell_of(x.name), cell_of(x.counts.total()), cell_of(x.counts.correct()),
       cell_of(static_cast<double>(x.counts.correct()) / total, 2, 100),
       cell_of(mean.precision, 4), cell_of(mean.recall, 4),
       cell_of(mean.f1, 4)});
  }
  return result;
}

report_table confusion_table(const std::vector<classified_model>& models) {
  report_table result{"confusion",
                      "Confusion counts",
                      {{"parameters", "parameters"},
                       {"actual", "actual"},
                       {"predicted", "predicted"},
                       {"samples", "samples"}}};
  for (const auto& x : models)
    for (int64_t actual = 0; actual < x.counts.classes(); ++actual)
      for (int64_t predicted = 0; predicted < x.counts.classes(); ++predicted)
        if (auto count = x.counts.count(actual, predicted); count > 0)
          result.add({cell_of(x.name), cell_of(actual), cell_of(predicted),
                      cell_of(count)});
  return result;
}

} // namespace caps
