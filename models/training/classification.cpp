// Runs a C++ model for inference, and compares its predictions with the labels.

#include "models/training/classification.hpp"

#include "models/tensor/parameter_vector.hpp"

#include <ATen/core/grad_mode.h>
#include <ATen/ops/argmax.h>

namespace caps {

model_prediction predict_batch(const net& model, const at::Tensor& weights,
                               const at::Tensor& buffers,
                               const batch& samples) {
  at::NoGradGuard no_grad;
  auto parameters = parameter_views(model.layout(), weights);
  auto statistics = buffer_views(model.layout(), buffers);
  return {model.forward(
            {parameters, statistics, /*training=*/false, /*generator=*/{}},
            samples.input.to(weights.device())),
          samples.target.to(weights.device())};
}

confusion_matrix confusion_of(const model_prediction& prediction) {
  confusion_matrix result{prediction.output.size(1)};
  auto predicted
    = prediction.output.argmax(1).to(at::kCPU, at::kLong).contiguous();
  auto actual = prediction.target.to(at::kCPU, at::kLong).contiguous();
  const auto* predictions = predicted.data_ptr<int64_t>();
  const auto* labels = actual.data_ptr<int64_t>();
  for (int64_t i = 0; i < actual.numel(); ++i)
    result.add(labels[i], predictions[i]);
  return result;
}

double token_accuracy(const at::Tensor& logits, const at::Tensor& tokens) {
  return logits.argmax(-1).eq(tokens).sum().item().toDouble()
         / static_cast<double>(tokens.numel());
}

} // namespace caps
