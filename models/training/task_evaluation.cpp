// The evaluation of one model on a set of samples, divided into jobs that may
// run concurrently and in any order without changing the result.

#include "models/training/task_evaluation.hpp"

#include <utility>

namespace caps {

task_evaluation::task_evaluation(const task& model, at::Tensor weights,
                                 at::Tensor buffers, const dataset& data,
                                 std::span<const int64_t> samples,
                                 int64_t batch_size, int64_t top)
  : model_(model), weights_(std::move(weights)), buffers_(std::move(buffers)),
    data_(data), samples_(samples), batch_size_(batch_size), top_(top),
    batches_(evaluation_chunks(samples, batch_size)), sums_(batches_.size()) {}

void task_evaluation::run(size_t job) {
  if (job == 0) // the longest job starts first
    whole_set_metrics_ = model_.whole_set_metrics(weights_, buffers_, data_,
                                                  samples_, batch_size_);
  else
    sums_[job - 1]
      = model_.evaluate(weights_, buffers_, data_, batches_[job - 1], top_);
}

evaluation task_evaluation::result() const {
  auto found = to_evaluation(combine(sums_), data_.shape());
  for (const auto& [name, value] : whole_set_metrics_)
    if (name == "accuracy")
      found.accuracy = value;
    else
      found.metrics[name] = value;
  return found;
}

evaluation task_evaluation::run_all() {
  for (size_t job = 0; job < jobs(); ++job)
    run(job);
  return result();
}

evaluation_sum evaluate_in_batches(const task& model, const at::Tensor& weights,
                                   const at::Tensor& buffers,
                                   const dataset& data,
                                   std::span<const int64_t> samples,
                                   int64_t batch_size) {
  std::vector<evaluation_sum> sums;
  for (auto chunk : evaluation_chunks(samples, batch_size))
    sums.push_back(model.evaluate(weights, buffers, data, chunk, /*top=*/1));
  return combine(sums);
}

} // namespace caps
