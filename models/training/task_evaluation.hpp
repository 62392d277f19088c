#pragma once

#include "models/training/task.hpp"

#include <span>
#include <vector>

namespace caps {

/// The evaluation of one model on a set of samples, divided into jobs that may
/// run concurrently and in any order without changing the result. The evaluator
/// runs them in its thread pool. Job 0 computes the metrics that need all
/// samples at once, such as macro-F1, and each other job evaluates one batch.
class task_evaluation {
public:
  /// `model`, `data` and `samples` must outlive this object.
  /// @param weights flat parameters of shape [P]
  /// @param buffers flat buffers of shape [B]
  /// @param samples indices into `data`; not empty
  /// @param top k of the top-k accuracy
  task_evaluation(const task& model, at::Tensor weights, at::Tensor buffers,
                  const dataset& data, std::span<const int64_t> samples,
                  int64_t batch_size, int64_t top = 1);

  size_t jobs() const noexcept { return 1 + batches_.size(); }

  /// @pre job < jobs()
  void run(size_t job);

  /// @pre every job has run
  evaluation result() const;

  /// Runs all jobs on the calling thread and returns the result.
  evaluation run_all();

private:
  const task& model_;
  at::Tensor weights_;
  at::Tensor buffers_;
  const dataset& data_;
  std::span<const int64_t> samples_;
  int64_t batch_size_;
  int64_t top_;
  std::vector<std::span<const int64_t>> batches_;
  std::vector<evaluation_sum> sums_;
  named_metrics whole_set_metrics_;
};

/// Evaluates `samples` batch by batch on the calling thread, without the
/// metrics that need all samples at once. Thread-safe and deterministic.
evaluation_sum evaluate_in_batches(const task& model, const at::Tensor& weights,
                                   const at::Tensor& buffers,
                                   const dataset& data,
                                   std::span<const int64_t> samples,
                                   int64_t batch_size);

} // namespace caps
