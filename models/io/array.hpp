// Reads the arrays of NumPy and safetensors files for datasets, without copying
// them where possible.

#pragma once

#include <c10/core/ScalarType.h>

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// An array backed by file contents: little-endian, row-major and possibly
/// unaligned.
struct file_array {
  /// File and name, for error messages: "cats.npz: x_train".
  std::string origin;
  at::ScalarType type = at::kFloat;
  std::vector<int64_t> shape;
  std::span<const std::byte> bytes;
  /// Keeps `bytes` alive.
  std::shared_ptr<const void> owner;

  /// Size of the first dimension.
  int64_t size() const { return shape.empty() ? 0 : shape.front(); }

  int64_t numel() const;

  bool is_real() const { return at::isFloatingType(type); }
};

/// The entries of a file by name. Each is loaded on demand, so unused entries
/// may have any content.
using file_arrays = std::map<std::string, std::function<file_array()>>;

/// Reads element `index` of an array that may be unaligned.
template <class T>
T element_at(const std::byte* begin, int64_t index) {
  T result;
  std::memcpy(&result, begin + static_cast<size_t>(index) * sizeof(T),
              sizeof(T));
  return result;
}

/// Calls `f(T{})` with the array's element type.
template <class F>
auto with_type_of(const file_array& array, F&& f) {
  switch (array.type) {
    case at::kByte:
    case at::kBool:
      return f(uint8_t{});
    case at::kChar:
      return f(int8_t{});
    case at::kShort:
      return f(int16_t{});
    case at::kInt:
      return f(int32_t{});
    case at::kLong:
      return f(int64_t{});
    case at::kHalf:
      return f(c10::Half{});
    case at::kBFloat16:
      return f(c10::BFloat16{});
    case at::kDouble:
      return f(double{});
    default:
      return f(float{});
  }
}

/// Reinterprets an int16, int32 or int64 array as unsigned and converts it to a
/// type that holds its values: a signed one, or float64 from 2^63.
file_array widen_unsigned(file_array array);

/// Reads the arrays of an .npz file (`numpy.savez` or `savez_compressed`) or a
/// directory of .npy files. Uncompressed arrays are memory-mapped.
/// @throws data_error naming the file and array if either is invalid
file_arrays read_numpy(const std::string& path);

/// Memory-maps the arrays of a safetensors file. Throws like `read_numpy`.
file_arrays map_safetensors(const std::string& path);

/// The array in the .npy file `content`. Copies it if it is in Fortran order,
/// big-endian, or of a dtype that LibTorch lacks.
file_array parse_npy(std::span<const std::byte> content, std::string origin,
                     std::shared_ptr<const void> owner);

} // namespace caps
