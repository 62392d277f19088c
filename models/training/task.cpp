// The default implementations of `task`, the interface through which nodes
// train and evaluate a C++ or Python model. One optimizer step accumulates the
// gradients of its mini-batches and clips the result. `train`, which takes
// steps inside a Python process (an executor), exists only for Python tasks.

#include "models/training/task.hpp"

#include "messages/base/errors.hpp"
#include "models/training/accumulation.hpp"

namespace caps {

namespace {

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
  auto result
    = accumulate_gradient(tensors, request.batches.size(), describe().sums_loss,
                          [&](gradient_tensors& target, size_t index) {
                            return gradient(target, request.batches[index]);
                          });
  if (request.max_grad_norm > 0)
    clip_gradient_norm(tensors.gradient, request.max_grad_norm);
  return result;
}

void task::train(gradient_tensors&, const training_request&) const {
  throw error("the task has no executors");
}

} // namespace caps
