#pragma once

#include "models/optim/adam.hpp"

#include <string>
#include <vector>

namespace caps {

/// Options of `muon`, with the defaults of torch.optim.Muon.
struct muon_options {
  double learning_rate = 1e-3;
  double momentum = 0.95;
  bool nesterov = true;
  /// Decoupled, as in AdamW.
  double weight_decay = 0.1;
  /// Number of Newton-Schulz iterations.
  int64_t ns_steps = 5;
  /// "original" or "match_rms_adamw".
  std::string adjust_lr = "original";
};

/// Muon (Jordan et al. 2024) as torch.optim.Muon defines it for each matrix:
///
///     v = momentum v + (1 - momentum) g
///     d = nesterov ? momentum v + (1 - momentum) g : v
///     w = (1 - lr weight_decay) w - lr scale orthogonalize(d)
///
/// scale is sqrt(max(1, rows / columns)), or 0.2 sqrt(max(rows, columns)) for
/// "match_rms_adamw" (Liu et al. 2025). PyTorch orthogonalizes in bfloat16,
/// which is slow on most CPUs; this class uses the parameters' dtype.
class muon final : public optimizer {
public:
  /// Steps take the matrices as a vector [count * rows * columns].
  muon(const muon_options& options, const matrix_shape& shape);

  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override;

  void visit_state(state_visitor& visitor) override;

private:
  std::map<std::string, at::Tensor*> state_vectors() override;

  muon_options options_;
  matrix_shape shape_;
  double scale_;
  /// Undefined before the first step.
  at::Tensor velocity_;
};

/// Combines Muon for a model's hidden matrices with AdamW for its other
/// parameters; see `parameter_role` and `parameter_entry::matrices`.
class muon_factory : public optimizer_factory {
public:
  void describe(option_visitor& visitor) override;

  /// @throws input_error if the model has no matrix for Muon, a pattern matches
  ///   no parameter, or `layout` is a slice that splits such a matrix
  std::unique_ptr<optimizer>
  make(std::shared_ptr<const parameter_layout> layout,
       at::TensorOptions tensor_options) const override;

private:
  muon_options options_;
  /// Glob patterns; empty selects the roles `embedding` and `output`.
  std::vector<std::string> adamw_parameters_;
  adam_factory adamw_{adamw_defaults};
};

} // namespace caps
