#pragma once

#include <ATen/core/Tensor.h>

namespace caps {

// Update rule of CHOCO-SGD (Koloskova, Stich and Jaggi, "Decentralized
// stochastic optimization and gossip algorithms with compressed communication",
// ICML 2019). Each node shares a public copy xhat of its parameters with its
// neighbors and sends only compressed deltas. One step:
//
//     half = x - lr g                               optimizer step
//     q = compress(half - xhat)                     sent to the neighbors
//     xhat = xhat + decompressed q                  own public copy
//     xhat_j = xhat_j + decompressed q_j            neighbors' public copies
//     x = half + gamma sum_j w_ij (xhat_j - xhat)   choco_average
//
// Gamma is the consensus step size (`step_size`), and w_ij are the mixing
// weights.
//
// Public copies start at zero, or at the initial parameters if all nodes share
// them. The compression error remains in the next delta. The copies stay
// identical only if every q arrives exactly once and in order.
//
// To save memory, a node may keep only the weighted mean m = sum_j w_ij xhat_j
// / W, with W = sum_j w_ij. It adds (w_ij/W) q_j to m and passes m with weight
// W as the only neighbor.

/// Adds one neighbor's term of the CHOCO consensus step to tensors of shape
/// [P], in one pass over memory:
///
///     next = half + step_size weight (their_copy - own_copy)
///
/// Subtracts first, so that neighbors with symmetric weights move by exactly
/// opposite amounts.
/// @param next output; may alias `half`, but no other input
/// @throws input_error if `step_size` (gamma) is outside (0, 1]
/// @throws error if the tensors do not match
void choco_average(const at::Tensor& half, const at::Tensor& own_copy,
                   const at::Tensor& their_copy, double weight,
                   double step_size, const at::Tensor& next);

} // namespace caps
