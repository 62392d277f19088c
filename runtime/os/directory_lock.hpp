#pragma once

#include "runtime/os/file_descriptors.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace caps {

/// Keeps other commands from writing to a directory, also from other machines
/// if the file system shares its locks, as NFS does.
///
/// This is a POSIX lock on a file in the directory, which names the machine of
/// the holder. Children do not inherit it, and the kernel releases it when the
/// process dies, so the file of a killed command blocks nobody. Within a
/// process, locks may be nested. A study takes the same lock from Python
/// (studies/directory_lock.py).
///
/// If the directory is deleted, renamed or replaced, its name may now belong to
/// another command. The next `check_may_write` then prints an error and ends
/// the process. It does not throw, because destructors would clean up by name,
/// and so delete the other command's files.
class directory_lock {
public:
  static constexpr auto file_name = ".caps-lock";

  /// Gives a process that is just exiting a few seconds to release the lock.
  /// Does nothing if the directory is missing or read-only, or if its file
  /// system has no locks.
  /// @throws error if another process holds the lock
  explicit directory_lock(const std::filesystem::path& folder);

  /// Removes the file.
  ~directory_lock();

  directory_lock(const directory_lock&) = delete;
  directory_lock& operator=(const directory_lock&) = delete;

private:
  std::filesystem::path path_;
  /// Empty unless this object holds the lock.
  unique_fd file_;
};

/// Makes `check_may_write` end this process, without a message, once the lock
/// that its head holds on `folder` is lost. Does nothing if there is no lock.
void follow_directory_lock(const std::filesystem::path& folder);

/// Checks that no other process holds the lock of `folder`, and removes the
/// file of a killed one.
/// @throws error like `directory_lock`
void throw_if_locked(const std::filesystem::path& folder);

/// Returns the host name of another machine, if a process there holds the lock
/// of `folder`.
std::optional<std::string>
remote_lock_holder(const std::filesystem::path& folder);

/// Whether a directory has any entry besides the file of its lock.
bool has_entries_besides_lock(const std::filesystem::path& folder);

} // namespace caps
