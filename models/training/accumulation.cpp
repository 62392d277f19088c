// Gradient accumulation and clipping, as used by `task::step_gradient`.

#include "models/training/accumulation.hpp"

#include "models/kernels/norms.hpp"

#include <ATen/ops/empty_like.h>

#include <utility>

namespace caps {

double add_batch_summary(gradient_summary& total,
                         const gradient_summary& next) {
  if (next.samples == 0)
    return 0;
  // A task may report a metric for only some batches, so each metric has its
  // own weight.
  for (const auto& [name, mean] : total.metrics)
    total.metric_weights.try_emplace(name, total.weight());
  for (const auto& [name, value] : next.metrics) {
    auto& mean = total.metrics.try_emplace(name, value).first->second;
    auto so_far = total.metric_weights[name] += next.weight();
    mean += next.weight() / so_far * (value - mean);
  }
  auto weight = total.weight() + next.weight();
  total.samples += next.samples;
  total.correct += next.correct;
  // A Python task may give a batch a fractional weight in place of its number
  // of samples.
  if (total.fractional_count || next.fractional_count)
    total.fractional_count = weight;
  auto fraction = next.weight() / weight;
  total.loss += fraction * (next.loss - total.loss);
  return fraction;
}

gradient_summary accumulate_gradient(gradient_tensors& tensors, size_t batches,
                                     bool sums_loss,
                                     const batch_gradient& compute) {
  auto total = compute(tensors, 0);
  if (batches == 1)
    return total;
  // `compute` overwrites the gradient, so later batches get a scratch tensor.
  auto sum = std::exchange(tensors.gradient, at::empty_like(tensors.gradient));
  auto missing = tensors.missing;
  for (size_t i = 1; i < batches; ++i) {
    auto fraction = add_batch_summary(total, compute(tensors, i));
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

void clip_gradient_norm(const at::Tensor& gradient, double max_norm) {
  constexpr double epsilon = 1e-6; // as in PyTorch
  auto scale
    = max_norm / (caps::norm(gradient, {0, gradient.numel()}) + epsilon);
  if (scale < 1)
    gradient.mul_(scale);
}

} // namespace caps
