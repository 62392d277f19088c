// Checks untrusted file names and paths, so that they cannot lead out of a
// directory.

#pragma once

#include "messages/base/unique_fd.hpp"

#include <filesystem>
#include <string_view>

namespace caps {

// Run directories, studies and archives may come from other people, so a name
// in them may be a link to any of the user's files. Code that writes follows
// three rules:
//
// - Create files with `create_file`, or `atomic_file`, which uses it.
// - Enter subdirectories with `path_beneath`.
// - Call `require_unshared` before a library modifies a file in place.
//
// The rules do not cover a process that changes the directory concurrently.

/// Whether `name` is one path component other than "." and "..", and fits on
/// one line.
bool is_plain_name(std::string_view name);

/// Returns `folder / relative`, which need not exist. `folder` may be a link.
/// @throws input_error if a component of `relative` is not a plain name, or is
///   a symbolic link or a special file
std::filesystem::path path_beneath(const std::filesystem::path& folder,
                                   const std::filesystem::path& relative);

/// @throws input_error if `file` exists and is not a regular file with exactly
///   one name
void require_unshared(const std::filesystem::path& file);

/// Creates an empty file. An existing file or link is unlinked, never opened.
/// @param flags further flags of `open`, such as `O_APPEND`
/// @returns a descriptor for writing, or -1 with `errno` set
int create_file(const std::filesystem::path& file, int flags = 0);

/// Sets a function that `check_may_write` calls. It does not return if this
/// process must no longer write, as after it has lost a `directory_lock`.
void set_write_guard(void (*guard)());

/// Returns only if this process may still write; see `set_write_guard`.
void check_may_write();

/// Changes the entries of a directory without a race with `check_may_write`.
///
/// Another directory can take a name between the check and the change. This
/// class therefore opens the directory first and checks then, and its paths
/// lead to the open directory. `create_file` and `atomic_file` use it.
class pinned_directory {
public:
  /// If `folder` cannot be opened, operations on its entries report why.
  explicit pinned_directory(const std::filesystem::path& folder);

  /// Valid in this process, as long as this object exists.
  const std::filesystem::path& path() const noexcept { return path_; }

  std::filesystem::path operator/(const std::filesystem::path& entry) const {
    return path_ / entry;
  }

private:
  unique_fd descriptor_;
  std::filesystem::path path_;
};

} // namespace caps
