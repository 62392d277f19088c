#pragma once

#include <ATen/core/Tensor.h>

#include <span>

namespace caps {

/// Options of `c_admm`.
struct c_admm_options {
  /// Weight of the consensus constraint, the same for all nodes.
  double rho = 0.1;
  /// Inverse step size. Convergence requires it to be large relative to the
  /// curvature of the losses.
  double mu = 200;
};

/// Throws `input_error` unless mu and rho are positive and finite.
void check(const c_admm_options& options);

/// Applies one step of DLM (Ling, Shi, Wu and Ribeiro, "DLM: decentralized
/// linearized alternating direction method of multipliers", IEEE TSP 2015) at a
/// node with E neighbors:
///
///     alpha = alpha + rho sum_j (w - r_j)
///     w = (mu w - g - alpha + rho sum_j (w + r_j)) / (mu + 2 rho E)
///
/// Here w is `weights`, g the gradient, r_j `received[j]` and alpha
/// `multiplier`; rho and mu are in `options`.
///
/// The caller sends the new w to all neighbors. This is the paper's iteration
/// with the multiplier update moved to the start of the next step, so that one
/// pass over memory does both. On any connected undirected graph, the fixed
/// point is consensus at the minimizer of the total loss. All tensors have
/// shape [P].
/// @param received the neighbors' parameters from the same step as `weights`;
///   initially the node's own. With mixed steps, the multipliers no longer sum
///   to zero and the fixed point is biased.
/// @param multiplier alpha; initially zero, updated in place
/// @param next output; may alias `weights`
/// @throws input_error if an option is out of range
/// @throws error if the tensors do not match
void c_admm(const c_admm_options& options, const at::Tensor& weights,
            const at::Tensor& gradient, std::span<const at::Tensor> received,
            const at::Tensor& multiplier, const at::Tensor& next);

} // namespace caps
