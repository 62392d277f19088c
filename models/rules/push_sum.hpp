// The arithmetic of push-sum, which averages over a directed graph. A node's
// mass is a weighted parameter vector x and its weight y.

#pragma once

#include <ATen/core/Tensor.h>

#include <span>

namespace caps {

// Push-sum averaging for directed graphs (Kempe, Dobra and Gehrke, FOCS 2003),
// as used by SGP (Assran, Loizou, Ballas and Rabbat, "Stochastic gradient push
// for distributed deep learning", ICML 2019).
//
// A sender needs only its out-degree. It splits its mass (x, y) among its
// receivers, which conserves the sums of x and y. Each z = x/y converges to the
// global mean on any strongly connected graph, even a time-varying one. One
// step:
//
//     x = optimizer step from x with the gradient at z
//     part = push_sum_share(x, y)       to every out-neighbor and to itself
//     x, y, z = push_sum_gather(part, received parts)
//
// A dropped message loses mass. z remains a weighted mean, with less weight on
// the sender, but a smaller y amplifies each step on x. If mass is dropped or
// accumulates at a straggler, step on z instead (AsySPA scales its steps for
// the same reason: Zhang and You, "AsySPA: an exact asynchronous algorithm for
// convex optimization over digraphs", 2019):
//
//     z = optimizer step from z with the gradient at z
//     part = push_sum_share_ratio(z, y)
//
// The variants are equivalent while all y are 1 (no drops, equal in- and
// out-degrees). Otherwise, only the first minimizes the total loss; the second
// weights each node's loss by its y.

/// A push-sum numerator x of shape [P] and its weight y.
struct push_sum_mass {
  at::Tensor x;
  /// Starts as 1 at every node.
  double y = 1;
};

/// Returns p = 1/(E + 1), the fraction of mass for the node and each of its E
/// out-neighbors.
double push_sum_fraction(size_t out_neighbors);

/// Writes p x to `part`, which may alias `own.x`, and returns it with weight p
/// y.
/// @throws error if the tensors do not match
push_sum_mass push_sum_share(const push_sum_mass& own, size_t out_neighbors,
                             const at::Tensor& part);

/// Like `push_sum_share` for a node that stepped on z, with x = y z.
push_sum_mass push_sum_share_ratio(const at::Tensor& z, double y,
                                   size_t out_neighbors,
                                   const at::Tensor& part);

/// Sums the kept and received mass in order, in one pass over memory, and
/// returns (x, y):
///
///     x = kept.x + sum_j received[j].x
///     y = kept.y + sum_j received[j].y
///     z = x/y
///
/// @param x output; may alias `kept.x`, but not `z` or a received tensor
/// @throws error if a y is not positive and finite, or the tensors do not match
push_sum_mass push_sum_gather(const push_sum_mass& kept,
                              std::span<const push_sum_mass> received,
                              const at::Tensor& x, const at::Tensor& z);

} // namespace caps
