// The attacks with which a simulated malicious (Byzantine) node corrupts its
// gradients.

#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace caps {

/// How a Byzantine node corrupts its gradient g: it becomes
/// `factor` g + `noise` N(0, I).
struct byzantine_attack {
  double factor = 1;
  double noise = 0;
};

/// Applies `attack` in place to a flat gradient, [P]. NaN becomes 0 and
/// magnitudes are limited to 1e12, so that the attacker can keep training and
/// compressing after its own model has diverged.
/// @param seed determines the noise
void corrupt_gradient(const at::Tensor& gradient,
                      const byzantine_attack& attack, uint64_t seed);

} // namespace caps
