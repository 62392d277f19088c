#pragma once

#include <c10/core/ScalarType.h>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Header entry of one tensor in a safetensors file.
struct tensor_slot {
  std::string name;
  at::ScalarType dtype = at::kFloat;
  std::vector<int64_t> shape;
  /// Half-open byte range, relative to the end of the header.
  int64_t begin = 0;
  int64_t end = 0;
  /// U16, U32 or U64, which LibTorch lacks; `dtype` is the signed type of that
  /// size. A dataset converts such values to a wider type, and weights are
  /// refused.
  bool needs_widening = false;
};

/// The header of a safetensors file (Hugging Face, 2022). The file holds an
/// 8-byte little-endian length, space-padded JSON, and the tensor data without
/// gaps. The JSON maps names to dtype, shape and offsets, and `__metadata__` to
/// a string map.
struct safetensors_header {
  /// Sorted by offset.
  std::vector<tensor_slot> tensors;
  std::map<std::string, std::string> metadata;
};

/// Size of the length prefix.
inline constexpr size_t header_length_bytes = 8;

/// Maximum JSON size, as in the reference implementation. Reading or writing a
/// file with a larger header throws.
inline constexpr uint64_t header_text_bytes_max = 100'000'000;

/// Returns the header's JSON, padded to a multiple of eight bytes.
std::string format_header(const safetensors_header& header);

/// Parses a header that is followed by `data_bytes` of tensor data.
/// @throws data_error naming `file` and the offset for invalid JSON, unknown or
///   duplicate keys, inconsistent sizes, or tensors that do not cover the data
///   exactly
safetensors_header parse_header(std::string_view text, const std::string& file,
                                uint64_t data_bytes);

/// Returns the safetensors name of a dtype, such as "F32".
/// @throws input_error if the dtype is unsupported
std::string_view dtype_name(at::ScalarType dtype);

} // namespace caps
