// The update rules of PDMM-ISVR and ADMM-ISVR (implicit stochastic variance
// reduction).

#pragma once

#include "models/rules/dual_edge.hpp"

namespace caps {

/// Options of `pdmm_isvr`.
struct isvr_options {
  /// p, the weight of the duals. Published: 1 for PDMM, 2 for ADMM, 0.5 with
  /// `use_gcoef`.
  double piw = 1;
  /// K, the steps per round. Every edge exchanges once per round.
  int64_t steps_per_round = 1;
  /// Scales the gradient by gamma = 1 - lr eta E (K/p - 1).
  ///
  /// The fixed point satisfies sum_i (gamma_i/eta_i) g_i = 0. Without this
  /// option or `degree`, it minimizes the total loss only on regular graphs;
  /// with it, gamma_i/eta_i is the same for all nodes of any graph.
  bool use_gcoef = false;
  /// Replaces the node's number of neighbors E in eta and gamma unless 0. With
  /// the same value at all nodes, the fixed point minimizes the total loss on
  /// any graph.
  double degree = 0;
};

/// Edge sign a_ij: +1 for j < i, else -1.
constexpr double isvr_sign(int64_t i, int64_t j) {
  return j < i ? 1 : -1;
}

/// Returns eta = p / (lr (K E + K - p E)) for a node with E neighbors, where p
/// is `piw` and K is `steps_per_round`.
/// @throws input_error unless eta is positive and finite, which requires 0 < p
///   < K (E + 1)/E
double isvr_eta(const isvr_options& options, double learning_rate,
                size_t neighbors);

/// Applies one local step of PDMM-ISVR (Niwa et al., "Asynchronous
/// decentralized optimization with implicit stochastic variance reduction",
/// ICML 2021):
///
///     w = (w/lr - gamma g + eta sum_j a_ij z_ij) / (1/lr + E eta)
///
/// Eta is `isvr_eta`, E the number of neighbors, z_ij the dual from neighbor j,
/// and a_ij the sign of that edge.
///
/// Also writes the outgoing dual z_ij - 2 a_ij w of each edge. gamma is 1
/// unless `use_gcoef` is set. Without neighbors, this is an SGD step. Makes one
/// pass over tensors of shape [P].
///
/// With `step.averaging`, this is ADMM-ISVR, which sums the averaged duals
/// instead of z_ij. Outgoing duals still use z_ij. The reference implementation
/// averages only at p = 2 and runs PDMM otherwise.
/// @throws input_error like `isvr_eta`, or if the learning rate is not positive
/// @throws error if the tensors do not match
void pdmm_isvr(const isvr_options& options, double learning_rate,
               const dual_step& step);

} // namespace caps
