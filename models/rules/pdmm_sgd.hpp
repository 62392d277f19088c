#pragma once

#include "models/rules/dual_edge.hpp"
#include "models/tensor/parameter_layout.hpp"

namespace caps {

/// Options of `pdmm_sgd`; the defaults are the published ones.
struct pdmm_sgd_options {
  /// The inverse of the learning rate at which `eta` applies unscaled.
  double mu = 200;
  /// Weight of the duals at learning rate 1/mu. The effective weight scales
  /// with the inverse learning rate.
  double eta = 1;
  /// Weight of the proximal term. If 0, neighbors need not send their
  /// parameters.
  double rho = 0.1;
  /// Replaces the node's number of neighbors E in e/E and rho/E unless 0. With
  /// the same value at all nodes, the fixed point minimizes the total loss on
  /// any graph.
  double degree = 0;
};

/// Throws `input_error` unless mu and eta are positive and rho is not
/// negative, all finite.
void check(const pdmm_sgd_options& options, double learning_rate);

/// Edge sign a_ij: +1 for i < j, else -1.
constexpr double pdmm_sgd_sign(int64_t i, int64_t j) {
  return i < j ? 1 : -1;
}

/// Applies one step of PDMM-SGD (Niwa et al., "Edge-consensus learning: deep
/// learning on P2P networks with nonhomogeneous data", KDD 2020) at a node with
/// E neighbors:
///
///     m = 1/lr,  e = m eta/mu,  s = sqrt(fan_in) of each parameter
///     w = (m w - g + sum_j (s e/E) a_ij z_ij + sum_j (s rho/E) r_j)
///         / (m + sum_j s (e + rho)/E)
///
/// Mu, eta and rho are in `options`. z_ij is the dual from neighbor j, r_j that
/// neighbor's parameters, and a_ij the sign of the edge.
///
/// Also writes the outgoing dual z_ij - 2 a_ij w of each edge. If rho > 0, the
/// caller must send w too. Without neighbors, this is an SGD step. Makes one
/// pass over tensors of shape [P].
///
/// With `step.averaging`, this is ADMM-SGD, which sums the averaged duals
/// instead of z_ij. Outgoing duals still use z_ij.
/// @throws input_error if an option is out of range or the learning rate is not
///   positive
/// @throws error if the tensors do not match the layout
void pdmm_sgd(const pdmm_sgd_options& options, double learning_rate,
              const parameter_layout& layout, const dual_step& step);

} // namespace caps
