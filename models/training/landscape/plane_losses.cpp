#include "models/training/landscape/plane_losses.hpp"

#include <ATen/core/grad_mode.h>

#include <utility>

namespace caps {

plane_losses::plane_losses(std::shared_ptr<const net> model,
                           parameter_plane plane, at::Tensor buffers,
                           const dataset& data,
                           std::span<const int64_t> indices)
  : model_(std::move(model)), plane_(std::move(plane)),
    buffers_(std::move(buffers)) {
  at::NoGradGuard no_grad;
  auto type = plane_.origin.scalar_type();
  for (auto chunk : evaluation_chunks(indices))
    batches_.push_back(data.gather(chunk, type));
}

evaluation_sum plane_losses::at(double a, double b) const {
  at::NoGradGuard no_grad;
  auto weights = point_of(plane_, a, b);
  std::vector<evaluation_sum> sums;
  for (const auto& x : batches_)
    sums.push_back(evaluate_batch(*model_, weights, buffers_, x));
  return combine(sums);
}

} // namespace caps
