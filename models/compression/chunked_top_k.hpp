#pragma once

#include "models/tensor/parameter_layout.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace caps {

/// Options of `chunked_top_k`.
struct chunked_top_k_options {
  /// The largest side of a chunk.
  int64_t chunk = 64;
  /// Elements kept per chunk.
  int64_t top_k = 32;
  /// Whether a chunk smaller than chunk x chunk keeps proportionally fewer
  /// elements, at least one.
  bool same_density = false;
  /// Whether to select among the coefficients of each chunk's orthonormal
  /// two-dimensional DCT-II.
  bool dct = false;
  /// Bits per value, at most 8; 0 for the dtype of the parameters.
  int64_t bits = 0;
};

/// The wire format of `chunked_top_k`. Bit fields are packed without gaps,
/// starting at the least significant bit of a byte.
struct packed_chunks {
  /// uint8. For each chunk of n elements, the ascending positions of the kept
  /// ones, in ceil(log2 n) bits each.
  at::Tensor indices;
  /// The values, or with quantization their packed codes as uint8.
  at::Tensor values;
  /// With quantization, the value of each code in each parameter tensor:
  /// [tensors * 2^bits].
  at::Tensor levels;
};

/// The kept elements of a vector: two tensors of shape [K].
struct kept_elements {
  /// Distinct int64 indices into a vector that stores one chunk after another;
  /// see `chunked_top_k::from_chunks`.
  at::Tensor positions;
  at::Tensor values;
};

/// Keeps the elements of largest magnitude in each chunk of each parameter
/// tensor, as DeMo (Peng et al. 2024) and SparseLoCo (Sarfi et al. 2025) do.
///
/// A tensor is viewed as `parameter_entry::matrices`, so a vector is one row.
/// The sides of its chunks are the largest divisors of its rows and columns
/// that do not exceed `chunk`.
///
/// Quantization rounds the kept values of a tensor to 2^bits bins of width
/// 6 std / 2^bits, with bin 2^(bits - 1) centered on their mean. A code stands
/// for the mean of the values in its bin.
class chunked_top_k {
public:
  /// @param tensor_options the dtype and device of the parameters
  chunked_top_k(const parameter_layout& layout,
                const chunked_top_k_options& options,
                at::TensorOptions tensor_options);

  /// Compresses a vector of shape [P]. Packing and quantization run on the CPU.
  packed_chunks pack(const at::Tensor& vector) const;

  /// Returns the length of each member of `packed_chunks`, by name.
  std::map<std::string, int64_t> packed_numels() const;

  /// Validates and decodes a message, which may be on any device.
  /// @throws error if a dtype or length is wrong, or an index is out of range
  ///   or out of order
  kept_elements unpack(const packed_chunks& message) const;

  /// Converts a vector of shape [P] from chunk order to parameter order, and
  /// inverts the DCT if one is used. Chunk order stores one chunk after
  /// another; `kept_elements::positions` refer to it.
  at::Tensor from_chunks(const at::Tensor& chunks) const;

private:
  /// A parameter tensor as a grid of chunks.
  struct grid {
    int64_t offset = 0;
    /// Chunks per column and per row, and the sides of a chunk.
    int64_t down = 1;
    int64_t across = 1;
    int64_t height = 1;
    int64_t width = 1;
    /// Elements kept per chunk.
    int64_t top_k = 1;

    int64_t chunks() const noexcept { return down * across; }
    int64_t chunk_numel() const noexcept { return height * width; }
    int64_t numel() const noexcept { return chunks() * chunk_numel(); }
    int64_t kept() const noexcept { return chunks() * top_k; }
    int index_bits() const noexcept;
  };

  /// Returns one tensor of a parameter vector as [chunks, chunk_numel].
  at::Tensor to_chunks(const at::Tensor& vector, const grid& tensor) const;
  void quantize(packed_chunks& message) const;
  at::Tensor unpack_positions(const at::Tensor& indices) const;
  at::Tensor unpack_values(const packed_chunks& message) const;

  chunked_top_k_options options_;
  at::TensorOptions tensor_options_;
  std::vector<grid> grids_;
  /// DCT matrices by side.
  std::map<int64_t, at::Tensor> bases_;
  /// Totals of one message.
  int64_t kept_ = 0;
  int64_t index_bits_ = 0;
};

} // namespace caps
