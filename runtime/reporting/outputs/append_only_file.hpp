#pragma once

#include "runtime/os/file_descriptors.hpp"

#include <filesystem>
#include <string_view>

#include <sys/types.h>

namespace caps {

/// An unbuffered, append-only file that other processes can read during a run.
/// CSV files and TensorBoard event files are written through it.
class append_only_file {
public:
  /// Creates an empty file, in place of any existing one.
  /// @throws error on failure
  explicit append_only_file(std::filesystem::path file);

  /// Atomically replaces any existing file by one that holds `bytes`.
  /// @throws error on failure
  append_only_file(std::filesystem::path file, std::string_view bytes);

  /// Appends all of `bytes` or nothing.
  /// @throws error if writing fails, for example on a full disk; later appends
  ///   may succeed
  void append(std::string_view bytes);

  /// Atomically replaces the contents. Later appends follow `bytes`.
  /// @throws error if writing fails
  void replace(std::string_view bytes);

  const std::filesystem::path& path() const noexcept { return file_; }

private:
  std::filesystem::path file_;
  unique_fd descriptor_;
  /// Size after the last successful append.
  off_t size_ = 0;
};

} // namespace caps
