// The default implementations of `task`, the interface through which nodes
// train and evaluate a C++ or Python model. One optimizer step accumulates the
// gradients of its mini-batches and clips the result. `train`, which takes
// steps inside a Python process (an executor), exists only for Python tasks.

#include "models/training/task.hpp"

#include "messages/base/errors.hpp"

#include <ATen/ops/empty_like.h>

#include <utility>

namespace caps {

namespace {

/// Accumulates the gradients of several mini-batches in `tensors.gradient`, of
/// shape [P]. Batches are weighted by their samples, so the result is the
/// gradient of one large batch. Buffers are updated by each batch in turn.
/// @returns the loss and metrics over all samples
/// @pre `batches` is not empty
gradient_summary
accumulate_gradient(const task& model, gradient_tensors& tensors,
                    std::span<const gradient_request> batches) {
  auto total = model.gradient(tensors, batches.front());
  if (batches.size() == 1)
    return total;
  // Each batch overwrites the gradient, so later batches get a scratch tensor.
  auto sum = std::exchange(tensors.gradient, at::empty_like(tensors.gradient));
  auto missing = tensors.missing;
  auto sums_loss = model.describe().sums_loss;
  for (const auto& next : batches.subspan(1)) {
    auto fraction = add_batch_summary(total, model.gradient(tensors, next));
    // A tensor lacks a gradient only if no batch has given it one.
    intersect(missing, tensors.missing);
    // A running mean needs no total, which is known only after the last batch.
    if (!sums_loss)
      sum.mul_(1 - fraction);
    sum.add_(tensors.gradient, sums_loss ? 1.0 : fraction);
  }
  tensors.gradient = std::move(sum);
  tensors.missing = std::move(missing);
  return total;
}

gradient_summary evaluate_step(const task& model,
                               const gradient_tensors& tensors,
                               const step_request& request) {
  gradient_summary total;
  for (const auto& next : request.batches) {
    auto sum = model.evaluate(tensors.weights, tensors.buffers, next.data,
                              next.samples, /*top=*/1);
    for (auto& metric : sum.metrics)
      metric.second /= sum.count;
    add_batch_summary(total, {.loss = sum.loss / sum.count,
                              .correct = sum.correct,
                              .samples = std::ssize(next.samples),
                              .metrics = sum.metrics});
  }
  return total;
}

} // namespace

gradient_summary task::step_gradient(gradient_tensors& tensors,
                                     const step_request& request) const {
  if (request.only_evaluates)
    return evaluate_step(*this, tensors, request);
  auto result = accumulate_gradient(*this, tensors, request.batches);
  if (request.max_grad_norm > 0)
    clip_gradient_norm(tensors.gradient, request.max_grad_norm);
  return result;
}

void task::train(gradient_tensors&, const training_request&) const {
  throw error("the task has no executors");
}

bool buffers_are_finite(const task& model, const at::Tensor& buffers) {
  if (buffers.numel() == 0)
    return true;
  auto values = buffers.cpu();
  auto valid = values.isfinite();
  // Accept values that still equal their initial ones, such as a mask's -inf.
  if (const auto& start = model.describe().start.buffers; start.defined())
    valid.logical_or_(values.eq(start));
  return valid.all().item<bool>();
}

} // namespace caps
