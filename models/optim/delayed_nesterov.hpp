#pragma once

#include "models/optim/optimizer.hpp"

#include <cstdint>

namespace caps {

/// Options of `delayed_nesterov`.
struct delayed_nesterov_options {
  double learning_rate = 0.01;
  /// Momentum factor beta.
  double momentum = 0.9;
  /// N, the gradients per momentum update.
  int64_t delay = 4;
  /// c, the fraction of the momentum applied by each intermediate step.
  double activation = 0;

  void describe(option_visitor& visitor);
};

/// Delayed Nesterov momentum for stale gradients from N asynchronous workers
/// (Liu et al., "Asynchronous local-SGD training for language modeling", 2024).
/// Each gradient is applied immediately, but the momentum is updated with the
/// mean of N gradients:
///
///     s = s + g
///     every N-th:  m = beta m + s/N,  s = 0
///                  w = w - lr ((1 - c N + c) beta m + g/N)
///     others:      w = w - lr (c beta m + g/N)
///
/// N, beta and c are the options `delay`, `momentum` and `activation`. The
/// factors on beta m sum to 1 over N steps. With c = 0, these steps equal one
/// Nesterov step with the mean gradient; with c > 0, the intermediate ones use
/// the previous m. N = 1 gives SGD with Nesterov momentum.
class delayed_nesterov final : public optimizer {
public:
  /// @throws input_error if `activation` exceeds 1/`delay`
  delayed_nesterov(const delayed_nesterov_options& options,
                   const parameter_layout& layout);

  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override;

  std::optional<sgd_dynamics> dynamics() const override {
    return sgd_dynamics{learning_rate(), options_.momentum, options_.delay};
  }

  bool needs_whole_tensors() const noexcept override { return false; }

  void visit_state(state_visitor& visitor) override;

private:
  delayed_nesterov_options options_;
  int64_t numel_;
  /// Undefined before the first step.
  at::Tensor momentum_;
  /// Sum of the gradients since the last momentum update.
  at::Tensor sum_;
  int64_t summed_ = 0;
};

using delayed_nesterov_factory
  = optimizer_factory_for<delayed_nesterov, delayed_nesterov_options>;

} // namespace caps
