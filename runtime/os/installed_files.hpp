#pragma once

#include <filesystem>

namespace caps {

/// Returns where the installation or wheel of this program keeps `path` of the
/// repository, such as "scenarios/ring3.toml". The file may not exist.
inline std::filesystem::path installed_path(const std::filesystem::path& path) {
  std::error_code unknown;
  auto program = std::filesystem::read_symlink("/proc/self/exe", unknown);
  return program.parent_path().parent_path() / "share/caps" / path;
}

} // namespace caps
