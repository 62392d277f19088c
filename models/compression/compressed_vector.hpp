// The format that all compressors produce, and its decoders. A receiver needs
// only this header, whichever compressor the sender has used.

#pragma once

#include "models/tensor/state.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <string_view>
#include <vector>

namespace caps {

/// How a vector was compressed. The values are part of the wire format.
enum class compression_kind : uint8_t {
  /// `values` holds all elements.
  none = 0,
  /// `values` holds the elements at `indices`.
  top_k = 1,
  /// `values` holds a random subset determined by `seed`.
  random_k = 2,
  /// `values` holds one byte per element: a quantization level between -scale
  /// and +scale of its block.
  quantize8 = 3,
  /// `values` holds the ranges listed in `indices`.
  parts = 4,
  /// Like `quantize8` with 15 levels, two elements per byte (low_bit.hpp).
  quantize4 = 5,
  /// `values` holds eight signs per byte, and `scales` the mean magnitudes.
  sign = 6,
  /// `values` holds the factors of the matrices described by `indices`, and the
  /// uncompressed ranges between them (low_rank.hpp).
  low_rank = 7,
  /// `values` holds bytes in the format `seed` (external_compressor.hpp).
  external = 8,
};

/// Returns "none", "top_k", ..., or "?" for an invalid value.
std::string_view to_text(compression_kind kind) noexcept;

/// A flat vector compressed for transmission. All tensors are 1-D, contiguous
/// and in host memory; those unused by `kind` are undefined. They are
/// immutable, because `none` aliases the sender's memory.
struct compressed_vector {
  compression_kind kind = compression_kind::none;
  /// Length of the uncompressed vector.
  int64_t numel = 0;
  /// Elements as float, double, Half or BFloat16 (value_format.hpp), or
  /// quantization levels as Byte, such as 128 + 127 x/scale.
  at::Tensor values{};
  /// Byte-encoded indices (packed_indices.hpp), ranges (packed_ranges.hpp) or
  /// matrix shapes (low_rank.hpp).
  at::Tensor indices{};
  /// Maximum or mean magnitude of each block, in the vector's dtype.
  at::Tensor scales{};
  /// Elements per block; the last block may be shorter. For `low_rank`, the
  /// requested rank.
  int64_t block = 0;
  /// For `random_k`, the seed of the indices; for `external`, the number of the
  /// format.
  uint64_t seed = 0;
};

/// Saves or restores `value`, for snapshots.
void visit_value(state_visitor& visitor, std::string_view name,
                 compressed_vector& value);

/// Throws `error` unless `input` is a contiguous 1-D tensor of float or double.
void check_vector(const at::Tensor& input);

/// Returns `input` in host memory, copying only if necessary. Throws like
/// `check_vector`.
at::Tensor host_vector(const at::Tensor& input);

/// Total size of the tensors and, if used, the seed.
size_t size_bytes(const compressed_vector& compressed);

/// Validates the kind, dtypes, lengths, indices and scales of `compressed`, in
/// time linear in the indices and scales. Data from another process must pass
/// this check before use.
/// @param type float or double
/// @throws error unless `compressed` encodes `numel` elements of `type`
void check(const compressed_vector& compressed, int64_t numel,
           at::ScalarType type);

/// Returns the indices of the transmitted elements in ascending order.
/// @pre `compressed` is valid and of kind `top_k` or `random_k`
std::vector<int32_t> indices_of(const compressed_vector& compressed);

/// Decompresses `compressed` into `target`, which may be on any device. Omitted
/// elements become zero.
/// @throws error if `compressed` fails `check` for the length and dtype of
/// `target`
void decompress(const compressed_vector& compressed, const at::Tensor& target);

/// Overwrites only the transmitted elements of `target`.
/// @throws error like `decompress`, or if the kind is neither `none` nor
///   `parts`
void place_decompressed(const compressed_vector& compressed,
                        const at::Tensor& target);

/// Adds `factor` times the decompressed `compressed` to `target`, touching only
/// the transmitted elements.
/// @throws error like `decompress`
void add_decompressed(const compressed_vector& compressed, double factor,
                      const at::Tensor& target);

} // namespace caps
