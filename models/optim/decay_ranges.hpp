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

/// Splits the parameters into maximal ranges with and without weight decay.
/// With `weights_only`, convolution and linear weights decay, but biases and
/// normalization layers do not. Otherwise there is a single range.
std::vector<decay_range> decay_ranges(const parameter_layout& layout,
                                      bool weights_only);

} // namespace caps
