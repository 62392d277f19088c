// Selects a subset of a model's tensors, with one flag per tensor. Its main use
// is to mark the tensors that got no gradient, which the optimizer then skips,
// as torch.optim does, unless the protocol has added something to them.

#pragma once

#include "models/tensor/parameter_layout.hpp"

#include <ATen/core/Tensor.h>

#include <vector>

namespace caps {

/// A set of parameter tensors: one flag per entry of a `parameter_layout`, or
/// no flags at all for the empty set.
using tensor_mask = std::vector<bool>;

/// Removes the tensors that are not in `other` from `mask`.
void intersect(tensor_mask& mask, const tensor_mask& other);

/// Returns the tensors of `mask` that are all zero in `flat`, of shape
/// [layout.numel()]. The result has a flag for every tensor.
tensor_mask zeros_among(tensor_mask mask, const parameter_layout& layout,
                        const at::Tensor& flat);

/// Sets the tensors of `mask` to zero in `flat`, of shape [layout.numel()].
void zero_tensors(const tensor_mask& mask, const parameter_layout& layout,
                  const at::Tensor& flat);

/// Converts a mask of `whole` to one of `part_of(whole, offset, numel)`.
tensor_mask mask_of_part(const tensor_mask& mask, const parameter_layout& whole,
                         int64_t offset, int64_t numel);

} // namespace caps
