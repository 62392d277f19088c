// The arithmetic with which a node averages its parameters with those of its
// neighbors.

#pragma once

#include "models/tensor/flat_buffer.hpp"

#include <ATen/core/Tensor.h>

#include <span>
#include <vector>

namespace caps {

/// Applies one D-SGD mixing step (Lian et al., NeurIPS 2017) in one pass over
/// memory:
///
///     next = self_weight w + sum_j neighbor_weights[j] received[j]
///
/// Sums in the given order, so the result does not depend on blocking. All
/// tensors have shape [P].
/// @param next output; may alias `weights`, but none of `received`
/// @throws error unless each received vector has a weight and matches `weights`
void average(const at::Tensor& weights, double self_weight,
             std::span<const at::Tensor> received,
             std::span<const double> neighbor_weights, const at::Tensor& next);

/// Like `average`, but sums in node id order. Nodes that average the same
/// vectors with uniform weights, as on a complete graph, get bit-identical
/// results, even if `self_weight` has a rounding error.
/// @param place number of received vectors that precede the node's own
/// @param next output; must not alias an input
void average_in_order(const at::Tensor& weights, double self_weight,
                      std::span<const at::Tensor> received,
                      std::span<const double> neighbor_weights, size_t place,
                      const at::Tensor& next);

/// Averages with uniform weights: next = (w + sum_j received[j]) / (E + 1) for
/// E received vectors.
void average_uniformly(const at::Tensor& weights,
                       std::span<const at::Tensor> received,
                       const at::Tensor& next);

/// Returns the entries of `all` whose `fresh` flag is set, in order.
template <class T>
std::vector<T> select_fresh(std::span<const T> all,
                            const std::vector<bool>& fresh) {
  std::vector<T> result;
  for (size_t j = 0; j < all.size(); ++j)
    if (fresh[j])
      result.push_back(all[j]);
  return result;
}

} // namespace caps
