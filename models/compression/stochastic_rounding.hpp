// Unbiased rounding to 8-bit levels, for the compressor `quantize8`.

#pragma once

#include "messages/base/random_stream.hpp"
#include "models/kernels/vector_loop.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>

namespace caps {

/// Truncates `scaled` to an 8-bit quantization level: 1 to 255, where 128
/// represents zero.
template <class T>
uint8_t level_of(T scaled) {
  return static_cast<uint8_t>(static_cast<int32_t>(scaled));
}

/// Vectorized stochastic rounding: rounds up with probability equal to the
/// fractional part. A sequential generator would dominate the run time, so 32
/// xorshift32 generators (Marsaglia 2003) run in parallel, and each draw serves
/// two elements. The number of draws depends only on the element count.
class stochastic_rounding {
public:
  /// Seeds the generators from `stream`.
  explicit stochastic_rounding(random_stream& stream) {
    for (auto& seed : numbers_)
      seed = static_cast<uint32_t>(stream.next() >> 32) | 1; // 0 would stay 0
  }

  /// Sets `level[i]` to values[i] * steps + 128, rounded.
  /// @param steps levels per unit: just under 127 over the largest magnitude
  template <class T>
  void operator()(const T* values, int64_t n, T steps, uint8_t* level) {
    for (; n >= batch_size;
         n -= batch_size, values += batch_size, level += batch_size)
      round_batch(values, steps, level);
    if (n == 0)
      return;
    // Pad the tail to a full batch.
    std::array<T, batch_size> rest{};
    std::array<uint8_t, batch_size> rounded;
    std::copy_n(values, n, rest.begin());
    round_batch(rest.data(), steps, rounded.data());
    std::copy_n(rounded.begin(), n, level);
  }

  /// Advances the generators as if `n` elements were rounded. It is for a block
  /// that is zero or not finite, and so is not rounded.
  void skip(int64_t n) {
    for (; n > 0; n -= batch_size)
      for (auto& number : numbers_)
        number = next_of(number);
  }

private:
  static constexpr int64_t generators = 32;
  /// Elements for which each generator draws once.
  static constexpr int64_t batch_size = 2 * generators;

  static uint32_t next_of(uint32_t state) {
    state ^= state << 13;
    state ^= state >> 17;
    state ^= state << 5;
    return state;
  }

  template <class T>
  void round_batch(const T* values, T steps, uint8_t* level) {
    CAPS_INDEPENDENT_ITERATIONS
    for (int64_t i = 0; i < generators; ++i) {
      auto random = next_of(numbers_[static_cast<size_t>(i)]);
      numbers_[static_cast<size_t>(i)] = random;
      level[i] = level_of(values[i] * steps + above_128<T>(random >> 16));
      level[generators + i] = level_of(values[generators + i] * steps
                                       + above_128<T>(random & 0xffff));
    }
  }

  /// Returns 128 + fraction / 65536 for fraction < 65536.
  template <class T>
  static T above_128(uint32_t fraction) {
    // One ulp of a float in [128, 256) is 1/65536.
    return std::bit_cast<float>(std::bit_cast<uint32_t>(128.F) | fraction);
  }

  std::array<uint32_t, generators> numbers_;
};

} // namespace caps
