#pragma once

#include "models/kernels/fused_pass.hpp"

#include <ATen/core/Tensor.h>

#include <span>

namespace caps {

/// State of the edge to neighbor j in the primal-dual methods (PDMM and ADMM,
/// with SGD or ISVR). All tensors have shape [P].
struct dual_edge {
  /// a_ij: +1 at one end of the edge, -1 at the other (see `pdmm_sgd_sign` and
  /// `isvr_sign`).
  double sign = 1;
  /// z_ij, the dual last received from j; initially zero.
  at::Tensor received;
  /// Running mean of the received duals. ADMM uses it instead of `received` and
  /// updates it in every step, even without a new dual; PDMM ignores it. Starts
  /// as a copy of the initial parameters, as in the reference implementations.
  at::Tensor average;
  /// r_j, the parameters last received from j; initially the node's own. Used
  /// only for the proximal term (`pdmm_sgd_options::rho` > 0).
  at::Tensor parameters;
  /// Output: the next dual to send to j, z_ij - 2 a_ij w with the updated w.
  /// May be undefined if no exchange follows the step.
  at::Tensor prepared;
};

/// Coefficients of a primal-dual step.
struct dual_factors {
  double weights = 1;
  double gradient = 0;
  /// Coefficient of each a_ij z_ij, or of its running mean.
  double dual = 0;
  /// Coefficient of each r_j. If 0, the r_j are not read.
  double parameters = 0;
};

/// Inputs and outputs of a primal-dual step.
struct dual_step {
  flat_view weights;
  flat_view gradient;
  std::span<const dual_edge> edges;
  /// Receives the new parameters; may be the same tensor as `weights`.
  flat_view next;
  /// Use and update the averaged duals (ADMM) instead of the last ones (PDMM).
  bool averaging = false;
};

/// Applies one primal-dual step to the elements in `range`, in one pass over
/// memory. PDMM and ADMM, with SGD or ISVR, all have this form:
///
///     average_j = (average_j + z_j) / 2                    (averaging only)
///     next = f.weights w + f.gradient g
///            + sum_j f.dual a_j (z_j or average_j) + sum_j f.parameters r_j
///     prepared_j = z_j - 2 a_j next
void run(const dual_step& step, element_range range, const dual_factors& f);

} // namespace caps
