#pragma once

#include "models/mixing/mixing.hpp"

#include <ATen/core/Tensor.h>

namespace caps {

/// Computes the half step of D^2 (Tang, Lian, Yan, Zhang and Liu, "D^2:
/// decentralized training over decentralized data", ICML 2018). The paper's
/// iteration for SGD is
///
///     half = 2 x_k - x_{k-1} - (lr g_k - lr g_{k-1}),  x_0 - lr g_0 at first
///     x_{k+1} = sum_j w_ij half_j
///
/// The mean of the nodes follows SGD, and the fixed point is consensus at the
/// minimizer of the total loss, even with non-IID data. This function uses the
/// local update s_k = x_k - lr g_k:
///
///     half = s_k + (x_k - s_{k-1}),  memory = s_k
///
/// This form stores one vector and allows a varying learning rate. All nodes
/// must average half steps from the same step. Makes one pass over tensors of
/// shape [P].
/// @param local s_k, the result of any optimizer's step from `weights`
/// @param memory s_{k-1}, updated in place; starts as a copy of the initial
///   parameters
/// @param half output to send and average; may alias `weights` or `local`
/// @throws error if the tensors do not match
void d_squared(const at::Tensor& weights, const at::Tensor& local,
               const at::Tensor& memory, const at::Tensor& half);

/// Checks the convergence conditions of D^2. `lazy_mixing` makes any symmetric
/// doubly stochastic matrix satisfy them.
/// @throws input_error unless the matrix is symmetric and doubly stochastic,
///   with all eigenvalues above -1/3
void check_d_squared(const mixing_matrix& weights);

} // namespace caps
