#pragma once

#include "models/kernels/fused_pass.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <vector>

namespace caps {

/// A range of the parameter vector, and whether weight decay applies to it.
struct decay_range {
  element_range range;
  bool decays = true;
};

/// Splits the parameters into maximal ranges with and without weight decay, so
/// that SGD and Adam need one pass per range instead of one per tensor. With
/// `weights_only`, only matrices, kernels and embeddings decay, not biases or
/// normalization layers. Otherwise there is a single range.
std::vector<decay_range> decay_ranges(const parameter_layout& layout,
                                      bool weights_only);

} // namespace caps
