#pragma once

#include <ATen/core/Tensor.h>

#include <span>

namespace caps {

/// Applies the averaging step of gossip SGD (reference implementation of Niwa
/// et al., KDD 2020): w = (w + received[j]) / 2 for each neighbor j in turn.
/// Makes one pass over tensors of shape [P].
/// @param sent outputs: `sent[j]` is set to w after averaging with neighbor j,
///   for the caller to send to j
/// @param next receives the final w; may alias `weights`
/// @throws error if `sent` and `received` differ in size or the tensors do not
///   match
void gossip(const at::Tensor& weights, std::span<const at::Tensor> received,
            std::span<const at::Tensor> sent, const at::Tensor& next);

} // namespace caps
