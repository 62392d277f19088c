// Wraps a model in a task that skips its forward and backward passes, for runs
// that predict only time and traffic. The loss is 0. The gradients are small
// random numbers, so that compressors still get realistic input.

#include "models/training/timing_task.hpp"

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/ops/empty.h>

#include <utility>

namespace caps {

namespace {

/// Gradients are windows of one noise vector, at this many offsets.
constexpr int64_t noise_offsets = 1 << 16;
constexpr double noise_std = 1e-3;

task_description without_computation(task_description description) {
  description.multiply_adds = 0;
  description.is_dynamic = false;
  description.has_executors = false;
  description.has_whole_set_metrics = false;
  return description;
}

class timing_task final : public task {
public:
  explicit timing_task(std::shared_ptr<const task> model)
    : task(without_computation(model->describe())), model_(std::move(model)),
      noise_(at::empty(
        {layout().numel() + layout().buffer_numel() + noise_offsets})) {
    noise_.normal_(0, noise_std, at::detail::createCPUGenerator(0));
  }

  /// The model's executors still take the steps of a task's optimizer.
  void fetch(const at::Tensor& vector) const override { model_->fetch(vector); }

  void initialize(initialization scheme, const at::Generator& generator,
                  const at::Tensor& weights,
                  const at::Tensor& buffers) const override {
    model_->initialize(scheme, generator, weights, buffers);
  }

  gradient_summary gradient(gradient_tensors& tensors,
                            const gradient_request& request) const override {
    auto offset = static_cast<int64_t>(request.dropout_seed % noise_offsets);
    tensors.gradient.copy_(noise_.narrow(0, offset, tensors.gradient.numel()));
    return {.samples = std::ssize(request.samples)};
  }

  evaluation_sum evaluate(const at::Tensor&, const at::Tensor&, const dataset&,
                          std::span<const int64_t> samples,
                          int64_t) const override {
    return {.count = static_cast<double>(samples.size())};
  }

  model_prediction predict(const at::Tensor& weights, const at::Tensor& buffers,
                           const batch& samples) const override {
    return model_->predict(weights, buffers, samples);
  }

  tensor_file state_dict(const at::Tensor& weights,
                         const at::Tensor& buffers) const override {
    return model_->state_dict(weights, buffers);
  }

  void load_state_dict(const tensor_file& contents, const std::string& origin,
                       const at::Tensor& weights,
                       const at::Tensor& buffers) const override {
    model_->load_state_dict(contents, origin, weights, buffers);
  }

private:
  std::shared_ptr<const task> model_;
  at::Tensor noise_;
};

} // namespace

std::shared_ptr<const task>
make_timing_task(std::shared_ptr<const task> model) {
  return std::make_shared<timing_task>(std::move(model));
}

} // namespace caps
