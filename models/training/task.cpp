#include "models/training/task.hpp"

#include "messages/base/errors.hpp"
#include "models/training/accumulation.hpp"

namespace caps {

gradient_summary task::step_gradient(gradient_tensors& tensors,
                                     const step_request& request) const {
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
  throw error("the task has no workers");
}

} // namespace caps
