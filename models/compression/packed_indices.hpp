// A compact encoding of the ascending indices of a sparse vector. Each index is
// stored as a LEB128 varint of the number of elements skipped before it. At 1%
// density, an index takes 1.3 bytes on average instead of 4. Top-k messages use
// it.

#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <span>
#include <vector>

namespace caps {

/// Encodes ascending indices incrementally.
class index_packer {
public:
  /// @param count maximum number of indices, all below `numel`
  index_packer(int64_t count, int64_t numel);

  /// Appends indices.
  void add(std::span<const int32_t> indices);

  /// Returns the encoded indices as a Byte tensor.
  at::Tensor finish() const;

private:
  at::Tensor bytes_;
  uint8_t* end_;
  /// Smallest valid next index.
  uint32_t next_ = 0;
};

/// Packs `indices`, which must be ascending and not negative, into a Byte
/// tensor.
at::Tensor pack_indices(std::span<const int32_t> indices);

/// Decodes `count` indices. The encoding cannot represent duplicates.
/// @throws error if the count differs or an index is not below `numel`
std::vector<int32_t> unpack_indices(const at::Tensor& bytes, int64_t count,
                                    int64_t numel);

/// Validates received indices: throws as `unpack_indices` does, without keeping
/// them.
void check_packed_indices(const at::Tensor& bytes, int64_t count,
                          int64_t numel);

} // namespace caps
