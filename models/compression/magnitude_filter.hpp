// The inner loop of top-k selection (selection.hpp), with AVX2 and AVX-512
// variants.

#pragma once

#include "models/compression/magnitude.hpp"

#include <cstddef>
#include <cstdint>

namespace caps {

/// An inclusive range of magnitude keys, up to `magnitude_key_max`. The key of
/// x is the bit pattern of |x| as an integer, which sorts like |x|.
template <class Key>
struct key_range {
  Key low;
  Key high;
};

/// Elements that `filter_by_magnitude` may write past the end of its result.
constexpr size_t filter_padding = 16;

/// Copies the elements whose magnitude is within `keys`, and their indices, in
/// order (SIMD stream compaction). Returns their count, and stops early once it
/// exceeds `max_count`. If `indices` is null, positions in `values` are used.
///
/// The inputs have `n` elements. The outputs need capacity for `max_count +
/// filter_padding` and may alias the inputs.
size_t filter_by_magnitude(const int32_t* indices, const float* values,
                           int64_t n, key_range<uint32_t> keys,
                           size_t max_count, int32_t* picked_indices,
                           float* picked_values);
size_t filter_by_magnitude(const int32_t* indices, const double* values,
                           int64_t n, key_range<uint64_t> keys,
                           size_t max_count, int32_t* picked_indices,
                           double* picked_values);

} // namespace caps
