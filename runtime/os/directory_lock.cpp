// Keeps other commands from writing to a directory, also from other machines if
// the file system shares its locks, as NFS does.

#include "runtime/os/directory_lock.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/printable.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/os/program_exit.hpp"
#include "runtime/os/this_process.hpp"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <map>
#include <mutex>
#include <sstream>
#include <string>
#include <system_error>
#include <thread>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

namespace caps {

namespace {

struct held_lock {
  /// The directory, by the name through which the command writes to it.
  std::filesystem::path folder;
  /// The lock file. Its inode is not reused while the file is open.
  struct stat file;
  /// Whether the lock is that of this process, and not of its head.
  bool is_own = true;
};

/// The lock files that this process has open. It must not open one twice,
/// because closing either descriptor would release the lock.
std::map<std::filesystem::path, held_lock> open_lock_files;
std::mutex open_lock_files_mutex;

/// Whether the name of the directory now leads to another lock file, or to
/// none. A passing error of a network file system does not count.
bool is_lost(const held_lock& held) {
  struct stat named{};
  if (::lstat((held.folder / directory_lock::file_name).c_str(), &named) != 0)
    return errno == ENOENT || errno == ENOTDIR || errno == ESTALE;
  return named.st_ino != held.file.st_ino || named.st_dev != held.file.st_dev;
}

void exit_if_lock_is_lost() {
  std::lock_guard guard{open_lock_files_mutex};
  for (const auto& [path, held] : open_lock_files)
    if (is_lost(held)) {
      if (held.is_own)
        print_diagnostic(
          "error: {}: the directory was deleted, renamed or replaced while "
          "this command was writing to it; start again, or resume a renamed "
          "run under its new name\n",
          held.folder.string());
      exit_immediately(exit_code::failure);
    }
}

struct flock whole_file_lock() {
  struct flock result{};
  result.l_type = F_WRLCK;
  result.l_whence = SEEK_SET;
  return result;
}

/// Returns false if another process holds the lock, or has just removed the
/// file to release it. On a file system without locks, returns true, so that
/// the command runs unprotected.
bool try_lock_file(const unique_fd& file, const std::filesystem::path& path) {
  auto request = whole_file_lock();
  // Any error but these three means that the file system has no locks.
  if (::fcntl(file.get(), F_SETLK, &request) != 0)
    return errno != EACCES && errno != EAGAIN && errno != ESTALE;
  struct stat locked{}, named{};
  return ::fstat(file.get(), &locked) == 0 && ::lstat(path.c_str(), &named) == 0
         && locked.st_ino == named.st_ino;
}

std::string lock_holder_of(const unique_fd& file) {
  auto found = whole_file_lock();
  return ::fcntl(file.get(), F_GETLK, &found) == 0 && found.l_pid > 0
           ? fmt::format("process {}", found.l_pid)
           : "another process";
}

bool lock_file_exists(const std::filesystem::path& folder) {
  struct stat status{};
  return ::lstat((folder / directory_lock::file_name).c_str(), &status) == 0;
}

/// Replaces the content of a lock file by the boot ID and name of this machine.
/// On a full disk, the file stays empty, and the machine unknown.
void name_this_machine(const unique_fd& file, const struct stat& status) {
  // A hard link would lead to somebody else's file.
  if (utsname names{}; S_ISREG(status.st_mode) && status.st_nlink == 1
                       && ::ftruncate(file.get(), 0) == 0
                       && ::uname(&names) == 0 && !boot_id().empty()) {
    auto text = fmt::format("{} {}\n", boot_id(), names.nodename);
    if (::write(file.get(), text.data(), text.size()) > 0)
      ::fdatasync(file.get()); // so that other machines can read it at once
  }
}

} // namespace

directory_lock::directory_lock(const std::filesystem::path& folder) {
  constexpr std::chrono::milliseconds attempt_interval{20};
  constexpr int lock_attempts_max = 150;
  check_may_write(); // `folder` may be within a directory that is lost
  std::error_code missing;
  path_ = std::filesystem::canonical(folder / ".", missing) / file_name;
  std::lock_guard guard{open_lock_files_mutex};
  if (missing || open_lock_files.contains(path_))
    return;
  for (int attempt = 1; !file_; ++attempt) {
    // In somebody else's directory, the file may be a symbolic link or a pipe,
    // so neither follow it nor block on it.
    unique_fd file{
      ::open(path_.c_str(),
             O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0666)};
    if (!file) {
      auto reason = errno;
      if (!lock_file_exists(folder))
        return; // the command's first write reports the problem
      throw error(fmt::format(
        "cannot lock {}: {}; delete it if no run uses the directory",
        (folder / file_name).string(), std::strerror(reason)));
    }
    if (try_lock_file(file, path_))
      file_ = std::move(file);
    else if (attempt < lock_attempts_max)
      std::this_thread::sleep_for(attempt_interval);
    else
      throw error(
        fmt::format("{}: in use by {}; wait for it to end, or stop it",
                    folder.string(), lock_holder_of(file)));
  }
  auto& held = open_lock_files[path_] = {folder, {}};
  ::fstat(file_.get(), &held.file);
  name_this_machine(file_, held.file);
  set_write_guard(exit_if_lock_is_lost);
}

directory_lock::~directory_lock() {
  if (!file_)
    return;
  std::lock_guard guard{open_lock_files_mutex};
  if (!is_lost(open_lock_files.at(path_)))
    ::unlink(path_.c_str());
  open_lock_files.erase(path_);
}

void follow_directory_lock(const std::filesystem::path& folder) {
  auto path = folder / directory_lock::file_name;
  held_lock held{folder, {}, /*is_own=*/false};
  // The descriptor stays open, so that no other file gets the inode.
  if (::fstat(
        ::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC),
        &held.file)
      != 0)
    return;
  std::lock_guard guard{open_lock_files_mutex};
  open_lock_files.emplace(path, held);
  set_write_guard(exit_if_lock_is_lost);
}

void throw_if_locked(const std::filesystem::path& folder) {
  if (!lock_file_exists(folder))
    return;
  directory_lock probe{folder};
}

std::optional<std::string>
remote_lock_holder(const std::filesystem::path& folder) {
  std::error_code missing;
  auto path = std::filesystem::canonical(folder / ".", missing)
              / directory_lock::file_name;
  std::lock_guard guard{open_lock_files_mutex};
  if (missing || open_lock_files.contains(path))
    return std::nullopt;
  unique_fd file{
    ::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
  auto lock = whole_file_lock();
  std::array<char, 256> text{};
  if (!file || ::fcntl(file.get(), F_GETLK, &lock) != 0
      || lock.l_type == F_UNLCK
      || ::read(file.get(), text.data(), text.size() - 1) <= 0)
    return std::nullopt;
  std::string boot, host;
  std::istringstream{text.data()} >> boot >> host;
  if (auto own = boot_id(); own.empty() || boot == own)
    return std::nullopt;
  return printable(host);
}

bool has_entries_besides_lock(const std::filesystem::path& folder) {
  std::error_code unreadable;
  for (const auto& entry :
       std::filesystem::directory_iterator{folder, unreadable})
    if (entry.path().filename() != directory_lock::file_name)
      return true;
  return static_cast<bool>(unreadable);
}

} // namespace caps
