// Computes the gradient of a C++ model on one batch: by the model's own formula
// if it has one, and by autograd otherwise. For any model, it also combines the
// summaries of batches and clips gradients.

#include "models/training/gradient.hpp"

#include "models/kernels/norms.hpp"

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/core/grad_mode.h>
#include <ATen/ops/stack.h>

#include <utility>

namespace caps {

namespace {

/// Waits for a device only once. `correct` may be undefined.
gradient_summary read_summary(const at::Tensor& loss, const at::Tensor& correct,
                              const at::Tensor& gradient) {
  if (loss.is_cpu())
    return {.loss = loss.item<double>(),
            .correct = correct.defined() ? correct.item<int64_t>() : 0};
  auto wide = [](const at::Tensor& number) { return number.to(at::kDouble); };
  auto on_host = at::stack({wide(loss), wide(queued_norm(gradient)),
                            wide(correct.defined() ? correct : loss)})
                   .cpu();
  const auto* values = on_host.const_data_ptr<double>();
  return {.loss = values[0],
          .correct = correct.defined() ? static_cast<int64_t>(values[2]) : 0,
          .norm = values[1]};
}

} // namespace

gradient_summary compute_gradient(const net& model,
                                  const gradient_tensors& tensors,
                                  const batch& data, uint64_t seed) {
  if (auto analytic = model.analytic_gradient(tensors.weights, data.input,
                                              data.target, tensors.gradient))
    return *analytic;
  // Seeding a generator costs more than a small model's analytic gradient, and
  // creating one costs more than seeding it.
  thread_local auto generator = at::detail::createCPUGenerator();
  generator.set_current_seed(seed);
  const auto& layout = model.layout();
  auto leaves = parameter_views(layout, tensors.weights);
  auto slots = parameter_views(layout, tensors.gradient);
  // Autograd accumulates in place into existing gradients, so zeroed views of
  // the flat tensor avoid a gather.
  tensors.gradient.zero_();
  for (size_t i = 0; i < leaves.size(); ++i) {
    leaves[i].set_requires_grad(true);
    leaves[i].mutable_grad() = slots[i];
  }
  auto buffers = buffer_views(layout, tensors.buffers);
  at::AutoGradMode with_grad{true};
  auto output = model.forward({leaves, buffers, /*training=*/true, generator},
                              data.input);
  auto loss = model.loss(output, data.target);
  loss.backward();
  auto has_labels = data.target.scalar_type() == at::kLong;
  auto correct
    = has_labels
        ? output.detach().argmax(data.is_text() ? -1 : 1).eq(data.target).sum()
        : at::Tensor{};
  auto result = read_summary(loss.detach(), correct, tensors.gradient);
  result.samples = data.target.size(0);
  // Report the mean loss. The gradient remains that of the sum.
  if (model.sums_loss())
    result.loss /= static_cast<double>(result.samples);
  if (data.is_text())
    result.metrics["accuracy"]
      = accuracy(std::exchange(result.correct, 0), data.target.numel());
  return result;
}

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
  total.norm.reset();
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

void clip_gradient_norm(const at::Tensor& gradient, double max_norm) {
  constexpr double epsilon = 1e-6; // as in PyTorch
  auto scale
    = max_norm / (caps::norm(gradient, {0, gradient.numel()}) + epsilon);
  if (scale < 1)
    gradient.mul_(scale);
}

} // namespace caps
