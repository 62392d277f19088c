#pragma once

#include "runtime/os/file_descriptors.hpp"

#include <filesystem>

namespace caps {

/// A private temporary directory that is deleted on destruction. A lock file
/// marks it as in use; the constructor deletes unlocked directories left by
/// killed processes. The viewer and the host service, among others, keep their
/// working files in one.
class scratch_directory {
public:
  /// @throws error if the directory cannot be created
  scratch_directory();

  ~scratch_directory();

  scratch_directory(const scratch_directory&) = delete;
  scratch_directory& operator=(const scratch_directory&) = delete;

  const std::filesystem::path& path() const noexcept { return path_; }

private:
  std::filesystem::path path_;
  unique_fd lock_;
};

} // namespace caps
