#pragma once

#include "runtime/os/this_process.hpp"

#include <filesystem>

namespace caps {

/// Returns the file of this program; empty if /proc is unavailable.
inline std::filesystem::path executable_path() {
  std::error_code unknown;
  return std::filesystem::read_symlink(own_executable, unknown);
}

/// Returns where the installation or wheel of this program keeps `path` of the
/// repository, such as "scenarios/ring3.toml". The file may not exist.
inline std::filesystem::path installed_path(const std::filesystem::path& path) {
  return executable_path().parent_path().parent_path() / "share/caps" / path;
}

} // namespace caps
