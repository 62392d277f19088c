// Compressors that send four bits or one bit per element, and the helpers that
// decode them. Levels are packed into bytes starting at the least significant
// bit. Block sizes are multiples of 8, so blocks are byte-aligned.

#pragma once

#include "models/compression/compressor.hpp"

#include <cstdint>

namespace caps {

/// The block size must be a multiple of this.
constexpr int64_t low_bit_block_multiple = 8;

/// Returns element `i` in units of scale/`low_bit_max_level`.
template <int Bits, class T>
T low_bit_value(const uint8_t* packed, int64_t i) {
  constexpr int in_byte = 8 / Bits;
  auto level
    = (packed[i / in_byte] >> (i % in_byte * Bits)) & ((1 << Bits) - 1);
  return static_cast<T>(Bits == 1 ? 2 * level - 1 : level - (1 << (Bits - 1)));
}

template <int Bits>
constexpr int low_bit_max_level = Bits == 1 ? 1 : (1 << (Bits - 1)) - 1;

/// 4-bit quantization with 15 uniform levels, scaled by the largest magnitude
/// in each block:
///
///     level = 8 + round(7 x/scale),  x' = (level - 8) scale/7
///
/// Four bits suffice for DiLoCo's pseudo-gradients (Douillard et al. 2025).
/// Sends half a byte per element and one scale per block. Compressing NaN or
/// infinity throws `diverged_error`. Options: block.
std::unique_ptr<compressor_factory> quantize4();

/// Sends the signs alone, and the mean magnitude of each block:
///
///     x' = sign(x) mean |x|
///
/// (1-bit SGD: Seide et al. 2014; with error feedback EF-signSGD: Karimireddy
/// et al., ICML 2019). Bits per element: 1, and a scale per block. NaN and
/// infinity throw `diverged_error`. Options: block.
std::unique_ptr<compressor_factory> signs();

} // namespace caps
