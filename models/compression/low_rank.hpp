#pragma once

#include "models/compression/compressed_vector.hpp"

#include <span>
#include <vector>

// The wire encoding of PowerSGD's low-rank factors (see powersgd.hpp).

namespace caps {

/// Shape of a vector segment that is viewed as a row-major matrix and sent as
/// two low-rank factors. Rank 0 means uncompressed.
struct matrix_factors {
  int64_t rows = 1;
  int64_t columns = 0;
  /// Columns of the first factor, rows of the second.
  int64_t rank = 0;

  int64_t numel() const noexcept { return rows * columns; }

  /// Number of transmitted elements: the first factor in column-major order,
  /// then the second in row-major order.
  int64_t factors_numel() const noexcept {
    return rank == 0 ? numel() : rank * (rows + columns);
  }
};

/// Encodes the shapes as varints in a Byte tensor. The matrices must be
/// consecutive and cover the vector.
at::Tensor pack_shapes(std::span<const matrix_factors> matrices);

/// Decodes the output of `pack_shapes`.
/// @throws error if a shape is invalid or the sizes do not sum to `numel`
std::vector<matrix_factors> unpack_shapes(const at::Tensor& bytes,
                                          int64_t numel);

/// Adds `weight` times the decompressed `compressed` to `target`.
/// @pre `compressed` is valid, of kind `low_rank`, and has values of type `T`
template <class T>
void add_products(const compressed_vector& compressed, T weight, T* target);

extern template void add_products(const compressed_vector&, float, float*);
extern template void add_products(const compressed_vector&, double, double*);

} // namespace caps
