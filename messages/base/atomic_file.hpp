#pragma once

#include "messages/base/unique_fd.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <span>
#include <string_view>

namespace caps {

/// When to flush a file to disk. Use `later` for many files, followed by one
/// `sync_file_system`.
enum class fsync_mode : uint8_t { now, later };

/// Writes a file atomically: data goes to a temporary file in the same
/// directory, which is synced and renamed. A crash or full disk leaves the
/// previous contents intact. With `fsync_mode::later`, a power failure before
/// `sync_file_system` can lose both versions. A link at the destination is
/// replaced, not followed.
///
/// All operations throw `error` if a system call fails.
class atomic_file {
public:
  /// Suffix of the temporary file, which a crash may leave behind.
  static constexpr const char* temporary_suffix = ".tmp";

  /// Creates the temporary file; an older one is replaced.
  explicit atomic_file(std::filesystem::path path);

  /// Removes the temporary file unless it was committed.
  ~atomic_file();

  atomic_file(const atomic_file&) = delete;
  atomic_file& operator=(const atomic_file&) = delete;

  void write(std::span<const std::byte> bytes);

  /// Replaces the destination with the data written so far.
  void commit(fsync_mode sync_mode = fsync_mode::now);

private:
  std::filesystem::path path_;
  std::filesystem::path temporary_;
  unique_fd file_;
  bool committed_ = false;
};

/// Writes a whole file with `atomic_file`.
/// @throws error on failure
void write_file(const std::filesystem::path& file, std::string_view content,
                fsync_mode sync_mode = fsync_mode::now);

} // namespace caps
