// Maps the tensors of a safetensors file into memory, as the arrays of a
// dataset. Unsigned dtypes that LibTorch lacks are widened when an array is
// requested.

#include "messages/base/mapped_file.hpp"
#include "models/io/array.hpp"
#include "models/io/safetensors.hpp"

#include <fmt/format.h>

namespace caps {

file_arrays map_safetensors(const std::string& path) {
  verify_safetensors(path, checksums::verified_if_present);
  auto header = read_safetensors_header(path, checksums::verified_if_present);
  auto file = std::make_shared<mapped_file>(path);
  // Tensor data extends to the end of the file.
  auto end = header.tensors.empty() ? 0 : header.tensors.back().end;
  auto data = file->bytes().last(static_cast<size_t>(end));
  file_arrays result;
  for (const auto& tensor : header.tensors) {
    file_array array{
      fmt::format("{}: {}", path, tensor.name), tensor.dtype, tensor.shape,
      data.subspan(static_cast<size_t>(tensor.begin),
                   static_cast<size_t>(tensor.end - tensor.begin)),
      file};
    result[tensor.name] = [array, widen = tensor.needs_widening] {
      return widen ? widen_unsigned(array) : array;
    };
  }
  return result;
}

} // namespace caps
