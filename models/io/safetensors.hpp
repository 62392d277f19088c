// Reads and writes safetensors files, the format of checkpoints and of saved
// state.

#pragma once

#include "messages/base/atomic_file.hpp"
#include "models/io/safetensors_header.hpp"

#include <ATen/core/Tensor.h>

#include <filesystem>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// A tensor under a name that is unique in its file.
struct named_tensor {
  std::string name;
  at::Tensor value;
};

/// The contents of a safetensors file.
struct tensor_file {
  std::vector<named_tensor> tensors;
  std::map<std::string, std::string> metadata;
};

/// Whether a file must have checksums, which are a CaPS extension of the
/// format. The metadata key "caps.xxh3" holds 16 hex digits per XXH3 value:
/// first for the header (with its own digits zeroed), then for each 64 KiB of
/// tensor data.
enum class checksums : uint8_t { verified_if_present, required };

/// Writes a safetensors file atomically (see `atomic_file`). Tensors may be on
/// any device, and are stably sorted by descending element size for alignment.
/// @throws error if writing fails
/// @throws input_error for duplicate names or unsupported dtypes
void write_safetensors(const std::filesystem::path& path,
                       const tensor_file& contents,
                       fsync_mode sync_mode = fsync_mode::now);

/// Reads a safetensors file into host memory.
/// @throws data_error with the file name and byte offset if the file is
///   missing, truncated or corrupt
tensor_file read_safetensors(const std::filesystem::path& path,
                             checksums verification
                             = checksums::verified_if_present);

/// Serializes `contents` in memory. Throws `input_error` like
/// `write_safetensors`.
std::string to_safetensors(const tensor_file& contents);

/// Parses a file in memory. Throws like `read_safetensors`, with `name` as the
/// file name.
tensor_file from_safetensors(std::string_view bytes, const std::string& name,
                             checksums verification = checksums::required);

/// Overload for data split into consecutive chunks.
tensor_file from_safetensors(std::span<const std::string_view> pieces,
                             const std::string& name,
                             checksums verification = checksums::required);

/// Returns an uninitialized uint8 vector on the CPU.
using byte_allocator = std::function<at::Tensor(size_t size)>;

/// These overloads are for contents that may exceed the memory. The serialized
/// file, or the uint8 vectors that are read, come from `allocate`. The readers
/// require checksums.
at::Tensor to_safetensors(const tensor_file& contents,
                          const byte_allocator& allocate);
tensor_file read_safetensors(const std::filesystem::path& path,
                             const byte_allocator& allocate);
tensor_file from_safetensors(std::string_view bytes, const std::string& name,
                             const byte_allocator& allocate);

/// Reads and validates only the header.
safetensors_header read_safetensors_header(const std::filesystem::path& path,
                                           checksums verification);

/// Validates a file like `read_safetensors`, without loading its tensors into
/// memory.
void verify_safetensors(const std::filesystem::path& path,
                        checksums verification);

} // namespace caps
