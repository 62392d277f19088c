#pragma once

#include "models/kernels/fused_pass.hpp"
#include "models/optim/optimizer.hpp"

#include <c10/core/UndefinedTensorImpl.h>

#include <optional>
#include <vector>

namespace caps {

/// Options of `lars`.
struct lars_options {
  double learning_rate = 0.1;
  double momentum = 0.9;
  double weight_decay = 0;
  /// Trust coefficient: scales a layer's update relative to its weight norm.
  double trust_coefficient = 0.001;
  /// Excludes biases and normalization layers from adaptation (their local rate
  /// is 1) and weight decay.
  bool weights_only = false;

  void describe(option_visitor& visitor);
};

/// Layer-wise adaptive rate scaling (You, Gitman and Ginsburg, "Large batch
/// training of convolutional networks", 2017, algorithm 1). For each parameter
/// tensor:
///
///     local = trust_coefficient |w| / (|g| + weight_decay |w|)
///     v = momentum v + learning_rate local (g + weight_decay w)
///     w = w - v
///
/// local is 1 if a norm is zero or not finite. v starts at zero.
///
/// Reads g twice, layer by layer, so that small layers stay in cache. Weight
/// norms are computed while writing w, and reused if the next step starts from
/// the same unmodified tensor. Cached and recomputed norms are bit-identical.
class lars : public optimizer {
public:
  lars(const lars_options& options, const parameter_layout& layout);

  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override;

  void visit_state(state_visitor& visitor) override;

private:
  std::map<std::string, at::Tensor*> state_vectors() override;

  using weak_tensor
    = c10::weak_intrusive_ptr<c10::TensorImpl, c10::UndefinedTensorImpl>;

  /// Whether `norms_` is valid for `weights`.
  bool norms_cached_for(const at::Tensor& weights) const;

  /// The rate of a parameter relative to the learning rate.
  double local_rate(double weights_norm, double gradient_norm) const;

  /// Updates parameter tensor number `index` and returns its new norm.
  double step_parameter(size_t index, double local, const flat_view& weights,
                        const flat_view& gradient, const flat_view& next);

  lars_options options_;
  int64_t numel_;
  /// Each tensor's range, and whether it is excluded from adaptation and decay.
  std::vector<element_range> ranges_;
  std::vector<bool> is_excluded_;
  /// Undefined before the first step with momentum.
  at::Tensor velocity_;
  /// Cached norms of the last output tensor, with its identity and version
  /// counter. Not part of the saved state. The pointer is weak so that
  /// `flat_buffer` does not consider the tensor shared.
  std::vector<double> norms_;
  std::optional<weak_tensor> written_;
  int64_t version_ = 0;
};

using lars_factory = optimizer_factory_for<lars, lars_options>;

} // namespace caps
