#pragma once

#include <ATen/core/Tensor.h>

namespace caps {

/// Corrects local steps for client drift, as FedProx and SCAFFOLD do. The terms
/// are constant during a round, so a Python executor can apply them in each
/// step without calling the protocol:
///
///     w = optimizer_step(w, g + mu (w - center)) - learning_rate drift
///
/// Each operation is rounded separately, which gives the same bits everywhere.
struct step_correction {
  /// The proximal term of FedProx; [P], or undefined for none.
  at::Tensor center{};
  double mu = 0;
  /// The control variates of SCAFFOLD; [P], or undefined for none.
  at::Tensor drift{};

  /// Returns what the optimizer gets in place of `gradient`.
  at::Tensor direction(const at::Tensor& weights,
                       const at::Tensor& gradient) const {
    return center.defined() ? weights.sub(center).mul_(mu).add_(gradient)
                            : gradient;
  }
};

} // namespace caps
