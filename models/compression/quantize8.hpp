#pragma once

#include "models/compression/compressor.hpp"

namespace caps {

/// 8-bit quantization with 255 uniform levels, scaled by the largest magnitude
/// in each block (QSGD with the max norm: Alistarh et al., NeurIPS 2017):
///
///     level = 128 + round(127 x/scale),  x' = (level - 128) scale/127
///
/// The error per element is at most scale/254 when rounding to nearest.
/// Stochastic rounding is unbiased, with an error below scale/127. Sends one
/// byte per element and one scale per block. Compressing NaN or infinity throws
/// `diverged_error`. Options: block, rounding.
std::unique_ptr<compressor_factory> quantize8();

} // namespace caps
