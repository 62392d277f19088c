#pragma once

#include "models/optim/decay_ranges.hpp"
#include "models/optim/optimizer.hpp"

namespace caps {

/// Options of `adam` and `adamw`.
struct adam_options {
  double learning_rate = 1e-3;
  /// Decay rate of the first moment estimate.
  double beta1 = 0.9;
  /// Decay rate of the second moment estimate.
  double beta2 = 0.999;
  /// Added to the denominator for numerical stability.
  double eps = 1e-8;
  double weight_decay = 0;
  /// Excludes biases and normalization layers from weight decay.
  bool decay_weights_only = false;
  /// Uses the running maximum of the second moment (Reddi et al. 2018).
  bool amsgrad = false;
  /// Shrinks the weights directly instead of adding to the gradient: AdamW.
  bool decoupled_decay = false;
  /// Divides the moment estimates by 1 - beta1^t and 1 - beta2^t in step t.
  /// FedAdam (Reddi et al. 2021) does not.
  bool bias_correction = true;

  void describe(option_visitor& visitor);
};

inline constexpr adam_options adamw_defaults{.weight_decay = 0.01,
                                             .decoupled_decay = true};

/// Adam (Kingma and Ba 2015) and AdamW (Loshchilov and Hutter 2019) as torch
/// defines them; in step t, counted from 1:
///
///     d = g + weight_decay w                  (AdamW: d = g and first
///                                              w = w - lr weight_decay w)
///     m = beta1 m + (1 - beta1) d,  s = beta2 s + (1 - beta2) d d
///     w = w - lr / (1 - beta1^t) m / (sqrt(s) / sqrt(1 - beta2^t) + eps)
///
/// with the largest s so far in place of the last one for amsgrad. One pass
/// over memory.
class adam : public optimizer {
public:
  /// Creates an optimizer for the parameters of `layout`.
  adam(const adam_options& options, const parameter_layout& layout);

  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override;

  bool needs_whole_tensors() const noexcept override { return false; }

  void visit_state(state_visitor& visitor) override;

private:
  std::map<std::string, at::Tensor*> state_vectors() override;

  adam_options options_;
  std::vector<decay_range> ranges_;
  int64_t steps_ = 0;
  /// Moment estimates; undefined before the first step.
  at::Tensor mean_;
  at::Tensor square_;
  /// The largest `square_` so far; only with amsgrad.
  at::Tensor largest_square_;
};

using adam_factory = optimizer_factory_for<adam, adam_options>;

} // namespace caps
