// Computes a model's loss and accuracy. The samples are split into chunks that
// can run in parallel. Each chunk yields sums, which `combine` adds and
// `to_evaluation` turns into means. `top` is the k of the top-k accuracy.
// Python tasks compute their own sums, and share only these last two steps.

#include "models/training/evaluation.hpp"

#include "messages/base/errors.hpp"
#include "models/tensor/parameter_vector.hpp"

#include <ATen/core/grad_mode.h>
#include <ATen/ops/eq.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <string>
#include <tuple>

namespace caps {

namespace {

int64_t count_correct(const at::Tensor& logits, const at::Tensor& target,
                      int64_t top) {
  if (top == 1)
    return at::eq(logits.argmax(1), target).sum().item().toLong();
  auto best = std::get<1>(logits.topk(std::min(top, logits.size(1)), 1));
  return at::eq(best, target.unsqueeze(1)).sum().item().toLong();
}

/// Evaluates a few sequences at a time, because the logits of a whole batch can
/// take many gigabytes.
evaluation_sum evaluate_text(const net& model, const at::Tensor& weights,
                             const at::Tensor& buffers, const batch& samples) {
  constexpr int64_t tokens_per_pass = 1024;
  auto step = std::max<int64_t>(1, tokens_per_pass / samples.target.size(1));
  auto size = samples.target.size(0);
  evaluation_sum result{.count = static_cast<double>(size)};
  for (int64_t i = 0; i < size; i += step) {
    auto [logits, tokens]
      = predict_batch(model, weights, buffers,
                      {samples.input.slice(0, i, i + step),
                       samples.target.slice(0, i, i + step)});
    auto count = static_cast<double>(tokens.size(0));
    result.loss += count * model.loss(logits, tokens).item().toDouble();
    result.metrics["accuracy"] += count * token_accuracy(logits, tokens);
  }
  return result;
}

} // namespace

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

std::vector<std::span<const int64_t>>
evaluation_chunks(std::span<const int64_t> indices, int64_t size) {
  std::vector<std::span<const int64_t>> result;
  auto step = static_cast<size_t>(size);
  for (size_t first = 0; first < indices.size(); first += step)
    result.push_back(
      indices.subspan(first, std::min(step, indices.size() - first)));
  return result;
}

evaluation_sum evaluate_batch(const net& model, const at::Tensor& weights,
                              const at::Tensor& buffers, const batch& samples,
                              int64_t top) {
  at::NoGradGuard no_grad;
  if (samples.is_text())
    return evaluate_text(model, weights, buffers, samples);
  auto [output, target] = predict_batch(model, weights, buffers, samples);
  evaluation_sum result;
  result.count = static_cast<double>(samples.target.size(0));
  result.loss = model.loss(output, target).item().toDouble();
  if (!model.sums_loss())
    result.loss *= result.count;
  // Integer targets are class labels.
  if (target.scalar_type() == at::kLong)
    result.correct = count_correct(output, target, top);
  return result;
}

evaluation_sum combine(std::span<const evaluation_sum> sums) {
  evaluation_sum result;
  std::map<std::string, double> counts;
  for (const auto& sum : sums) {
    result.loss += sum.loss;
    result.correct += sum.correct;
    result.count += sum.count;
    if (sum.count == 0)
      continue;
    for (const auto& [name, value] : sum.metrics) {
      result.metrics[name] += value;
      counts[name] += sum.count;
    }
  }
  // `to_evaluation` divides by the total count. Compensate for the parts that
  // did not report a metric.
  for (const auto& [name, count] : counts)
    result.metrics[name] *= result.count / count;
  return result;
}

evaluation to_evaluation(const evaluation_sum& sum, const data_shape& shape) {
  if (sum.count == 0)
    throw input_error("cannot evaluate an empty set of samples");
  auto count = sum.count;
  evaluation result;
  result.loss = sum.loss / count;
  if (shape.classes > 0)
    result.accuracy = static_cast<double>(sum.correct) / count;
  for (const auto& [name, value] : sum.metrics)
    if (name == "accuracy")
      result.accuracy = value / count;
    else
      result.metrics[name] = value / count;
  if (shape.has_perplexity)
    result.metrics["perplexity"] = std::exp(result.loss);
  return result;
}

} // namespace caps
