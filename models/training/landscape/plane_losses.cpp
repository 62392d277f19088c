// Evaluates a model's loss on a plane in parameter space, one point (a, b) at a
// time, for the plots of `caps_runtime landscape`.

#include "models/training/landscape/plane_losses.hpp"

#include <ATen/core/grad_mode.h>

#include <utility>

namespace caps {

plane_losses::plane_losses(std::shared_ptr<const task> model,
                           parameter_plane plane, at::Tensor buffers,
                           std::shared_ptr<const dataset> data,
                           std::vector<int64_t> indices, int64_t batch_size)
  : model_(std::move(model)), plane_(std::move(plane)),
    buffers_(std::move(buffers)), data_(std::move(data)),
    indices_(std::move(indices)), batch_size_(batch_size) {}

evaluation_sum plane_losses::at(double a, double b) const {
  at::NoGradGuard no_grad;
  auto weights = point_of(plane_, a, b);
  std::vector<evaluation_sum> sums;
  for (auto chunk : evaluation_chunks(indices_, batch_size_))
    sums.push_back(
      model_->evaluate(weights, buffers_, *data_, chunk, /*top=*/1));
  return combine(sums);
}

} // namespace caps
