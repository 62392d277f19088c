// Multinomial logistic regression: one linear layer on the flattened sample.

#include "models/nets/logistic.hpp"

#include "models/nets/net_builder.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <span>
#include <utility>

namespace caps {

namespace {

/// The largest model that uses the closed-form gradient. Above this parameter
/// count, LibTorch's matrix kernels gain more than their dispatch overhead
/// costs.
constexpr int64_t small_max = 1024;

/// Accumulates the softmax cross-entropy gradient. The flat layout is the
/// weights [classes, features], then the biases.
template <class T>
class softmax_gradient {
public:
  softmax_gradient(const at::Tensor& weights, const at::Tensor& gradient,
                   size_t features)
    : features_(features),
      classes_(static_cast<size_t>(weights.numel()) / (features + 1)),
      weights_(values_of(weights)), gradient_(values_of(gradient)),
      logits_(classes_) {
    std::ranges::fill(gradient_, T{0});
  }

  /// Adds one sample's loss and gradient, scaled by `weight`.
  void add(std::span<const T> sample, size_t target, T weight,
           gradient_summary& summary) {
    for (size_t c = 0; c < classes_; ++c) {
      auto sum = bias(weights_)[c];
      for (size_t i = 0; i < features_; ++i)
        sum += row(weights_, c)[i] * sample[i];
      logits_[c] = sum;
    }
    // Subtract the largest logit, so that the exponentials cannot overflow.
    auto highest = std::ranges::max_element(logits_) - logits_.begin();
    auto shift = logits_[static_cast<size_t>(highest)];
    auto target_logit = logits_[target] - shift;
    T sum = 0;
    for (auto& logit : logits_)
      sum += logit = std::exp(logit - shift);
    summary.loss
      += static_cast<double>(weight * (std::log(sum) - target_logit));
    summary.correct += static_cast<size_t>(highest) == target ? 1 : 0;
    // The derivative by a logit is its probability minus the one-hot target.
    for (size_t c = 0; c < classes_; ++c) {
      auto error = weight * (logits_[c] / sum - (c == target ? 1 : 0));
      for (size_t i = 0; i < features_; ++i)
        row(gradient_, c)[i] += error * sample[i];
      bias(gradient_)[c] += error;
    }
  }

private:
  static std::span<T> values_of(const at::Tensor& flat) {
    return {flat.data_ptr<T>(), static_cast<size_t>(flat.numel())};
  }

  T* row(std::span<T> flat, size_t c) const { return &flat[c * features_]; }
  T* bias(std::span<T> flat) const { return &flat[classes_ * features_]; }

  size_t features_;
  size_t classes_;
  std::span<T> weights_;
  std::span<T> gradient_;
  std::vector<T> logits_;
};

template <class T>
gradient_summary gradient_of(const at::Tensor& weights, const at::Tensor& input,
                             const at::Tensor& target,
                             const at::Tensor& gradient) {
  gradient_summary result;
  result.samples = target.size(0);
  auto count = static_cast<size_t>(result.samples);
  auto features = static_cast<size_t>(input.numel()) / count;
  softmax_gradient<T> all{weights, gradient, features};
  for (size_t i = 0; i < count; ++i)
    all.add({input.data_ptr<T>() + i * features, features},
            static_cast<size_t>(target.data_ptr<int64_t>()[i]),
            T{1} / static_cast<T>(count), result);
  return result;
}

/// Adds a closed-form gradient to the logistic model that `net_builder` made.
class small_logistic final : public net {
public:
  explicit small_logistic(std::shared_ptr<const net> general)
    : net(general->layout_ptr()), general_(std::move(general)) {}

  at::Tensor forward(const forward_pass& pass,
                     const at::Tensor& input) const override {
    return general_->forward(pass, input);
  }

  int64_t multiply_adds() const override { return general_->multiply_adds(); }

  std::optional<gradient_summary>
  analytic_gradient(const at::Tensor& weights, const at::Tensor& input,
                    const at::Tensor& target,
                    const at::Tensor& gradient) const override {
    if (!weights.is_cpu() || !input.is_contiguous() || target.size(0) == 0)
      return std::nullopt;
    if (weights.scalar_type() == at::kFloat)
      return gradient_of<float>(weights, input, target, gradient);
    if (weights.scalar_type() == at::kDouble)
      return gradient_of<double>(weights, input, target, gradient);
    return std::nullopt;
  }

private:
  std::shared_ptr<const net> general_;
};

} // namespace

std::shared_ptr<const net> make_logistic(const data_shape& data) {
  net_builder builder{"logistic", data};
  builder.flatten().linear("fc", data.classes);
  auto result = builder.finish();
  if (result->layout().numel() > small_max)
    return result;
  return std::make_shared<small_logistic>(std::move(result));
}

} // namespace caps
