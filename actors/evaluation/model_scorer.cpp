// Scores the reported models on validation and test data, for the evaluator.

#include "actors/evaluation/model_scorer.hpp"

#include "actors/evaluation/node_reports.hpp"
#include "actors/node/payload_tensor.hpp"
#include "messages/base/errors.hpp"
#include "models/kernels/device/thread_stream.hpp"
#include "models/kernels/digest.hpp"
#include "models/training/task_evaluation.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>

#include <exception>
#include <ranges>
#include <utility>

namespace caps {

metric_set to_metric_set(const evaluation& scores) {
  metric_set result;
  for (const auto& [name, value] : scores.metrics)
    result.set(name, value);
  result.set(loss_metric, scores.loss);
  if (scores.accuracy)
    result.set(accuracy_metric, scores.accuracy);
  return result;
}

metrics_row model_scorer::score(const evaluation_report& report) {
  auto row = unscored_row(report);
  if (report.weights.empty())
    return row;
  auto weights = to_tensor(report.weights).to(config_->options.device());
  auto buffers = to_tensor(report.buffers).to(config_->options.device());
  auto subject = row.node == no_node
                   ? fmt::format("the joined model after step {}", row.step)
                   : fmt::format("node {} after step {}", row.node, row.step);
  const auto& result = config_->result;
  score_key key{report.position, tensor_digest(weights), tensor_digest(buffers),
                &result.validation.of(row.node), &result.test.of(row.node)};
  if (key != std::exchange(latest_key_, key) || has_failed_) {
    latest_validation_ = score(subject, *key.validation, weights, buffers);
    latest_test_ = score(subject, *key.test, weights, buffers);
  }
  row.validation = latest_validation_;
  row.test = latest_test_;
  return row;
}

metric_set model_scorer::score(const std::string& subject,
                               const sample_set& samples,
                               const at::Tensor& weights,
                               const at::Tensor& buffers) {
  if (has_failed_ || samples.indices.empty())
    return {};
  try {
    return measure(samples, weights, buffers);
  } catch (const std::exception& cause) {
    fail(error_code_of(cause),
         fmt::format("evaluating {}: {}", subject, message_of(cause)));
    return {};
  }
}

void model_scorer::fail(error_code code, const std::string& text) {
  if (!std::exchange(has_failed_, true))
    caf::anon_send(
      caf::actor_cast<caf::actor>(config_->coordinator.get()),
      node_failed{{no_node, 0, 0, 0}, static_cast<uint8_t>(code), text});
}

metric_set model_scorer::measure(const sample_set& samples,
                                 const at::Tensor& weights,
                                 const at::Tensor& buffers) const {
  task_evaluation work{*config_->model, weights,         buffers,
                       *samples.data,   samples.indices, config_->chunk,
                       config_->top};
  std::vector<compute_pool::ticket> tickets;
  auto has_own_streams = config_->model->describe().has_executors;
  for (size_t i = 0; i < work.jobs(); ++i) {
    std::function<void()> job = [&work, i] { work.run(i); };
    tickets.push_back(config_->pool->submit(
      has_own_streams ? job : on_thread_stream(weights.device(), job)));
  }
  // All jobs refer to this frame: nothing may throw before the last has ended.
  for (const auto& ticket : tickets)
    config_->pool->finish(ticket);
  for (const auto& ticket : std::views::reverse(tickets))
    config_->pool->wait(ticket); // rethrows the last failure
  return to_metric_set(work.result());
}

} // namespace caps
