#pragma once

#include <ATen/core/Tensor.h>

namespace caps {

/// Updates the tracker of gradient tracking (DIGing: Nedic, Olshevsky and Shi,
/// SIAM J. Optim. 2017; stochastic version: Koloskova, Lin and Stich, NeurIPS
/// 2021). Each node steps along an estimate y of the global mean gradient, and
/// mixes both x and y with its neighbors:
///
///     x_{k+1} = sum_j w_ij (x_j - lr y_j)
///     y_{k+1} = sum_j w_ij y_j + g_{k+1} - g_k,    y_0 = g_0
///
/// Here g_k is the local gradient at x_k. The fixed point is consensus at the
/// minimizer of the total loss, even with non-IID data. `average` and the
/// optimizer compute the other terms; this function makes one pass over tensors
/// of shape [P]:
///
///     tracker = mixed + gradient - previous,  previous = gradient
///
/// The trackers sum to the gradients only if all nodes mix trackers from the
/// same step and no message is dropped.
/// @param mixed sum_j w_ij y_j; initially zero
/// @param previous g_k; initially zero, updated in place
/// @param tracker output; may alias `mixed`
/// @throws error if the tensors do not match
void track_gradient(const at::Tensor& mixed, const at::Tensor& gradient,
                    const at::Tensor& previous, const at::Tensor& tracker);

} // namespace caps
