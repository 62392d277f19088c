// Chooses the elements that the top-k and random-k compressors send.

#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

namespace caps {

/// Maximum vector length for selection: the range of 32-bit indices, minus
/// padding for a full block. Selecting from a longer vector throws `error`.
constexpr int64_t selection_numel_max = INT32_MAX - 4096;

/// Returns round(share * numel), but at least 1 if `numel` is positive.
/// @pre 0 < share <= 1
int64_t count_for_ratio(double share, int64_t numel);

/// A sparse subset of a vector.
struct selection {
  /// Delta-encoded indices (packed_indices.hpp).
  at::Tensor indices;
  /// One value per index, in the vector's dtype.
  at::Tensor values;
};

/// Exact top-k: returns the `count` elements of largest magnitude, in host
/// memory. Ties favor lower indices, and NaN ranks above infinity.
///
/// A strided sample yields a threshold, and one vectorized pass collects the
/// candidates above it, slightly more than `count`. The pass repeats with a
/// lower threshold if there are too few. Another device than the CPU finds the
/// candidates itself.
/// @param input 1-D float or double tensor of at most `selection_numel_max`
///   elements
/// @throws error if `input` is invalid or `count` is outside [0, input.numel()]
selection largest_elements(const at::Tensor& input, int64_t count);

/// Samples `count` of `numel` indices uniformly without replacement, in
/// ascending order. The result for a `seed` is the same on every machine. Uses
/// Floyd's algorithm with a bitmap (Bentley and Floyd, CACM 1987).
/// @throws error if `count` is outside [0, numel] or `numel` exceeds
///   `selection_numel_max`
std::vector<int32_t> random_elements(uint64_t seed, int64_t count,
                                     int64_t numel);

/// Like `random_elements`, as a 1-D int64 tensor on `device`. The protocol
/// SPARTA averages only such a subset of the parameters at a time.
at::Tensor random_index_tensor(uint64_t seed, int64_t count, int64_t numel,
                               at::Device device);

} // namespace caps
