#pragma once

#include "models/kernels/vector_loop.hpp"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <limits>

// Vectorizable comparison of absolute values, for top-k selection and
// quantization scales.

namespace caps {

/// Maps |x| to an order-preserving integer key, with NaN above infinity.
/// Integer comparisons vectorize, unlike NaN-aware floating-point ones.
inline uint32_t magnitude_key(float x) {
  return std::bit_cast<uint32_t>(x) & 0x7fff'ffffU;
}
inline uint64_t magnitude_key(double x) {
  return std::bit_cast<uint64_t>(x) & 0x7fff'ffff'ffff'ffffULL;
}

/// Upper bound of all keys. Keys also fit the signed integer type.
template <class Key>
constexpr Key magnitude_key_max = std::numeric_limits<Key>::max() >> 1;

/// Converts a key back to a magnitude.
inline float magnitude_of(uint32_t key) {
  return std::bit_cast<float>(key);
}
inline double magnitude_of(uint64_t key) {
  return std::bit_cast<double>(key);
}

template <class T>
using magnitude_key_of = decltype(magnitude_key(T{}));

/// Returns the largest key among `n` elements.
template <class T>
magnitude_key_of<T> largest_key(const T* values, int64_t n) {
  magnitude_key_of<T> result = 0;
  for (int64_t i = 0; i < n; ++i)
    result = std::max(result, magnitude_key(values[i]));
  return result;
}

/// Returns the largest magnitude among `n` elements; propagates NaN.
template <class T>
T largest_magnitude(const T* values, int64_t n) {
  return magnitude_of(
    fused::with_best_instructions([=] { return largest_key(values, n); }));
}

} // namespace caps
