#pragma once

#include "messages/base/errors.hpp"

#include <filesystem>

namespace caps {

/// Takes all permissions for a file or directory from other users.
/// @throws error if that fails
inline void restrict_to_owner(const std::filesystem::path& path) {
  namespace fs = std::filesystem;
  std::error_code problem;
  fs::permissions(path, fs::perms::group_all | fs::perms::others_all,
                  fs::perm_options::remove, problem);
  if (problem)
    throw error(path.string() + ": cannot make it readable only by its owner: "
                + problem.message());
}

} // namespace caps
