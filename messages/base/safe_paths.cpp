// Checks untrusted file names and paths, so that they cannot lead out of a
// directory. A run directory may come from someone else, so a name in it may be
// a link to any of the user's files. `create_file` therefore unlinks an
// existing entry instead of opening it.

#include "messages/base/safe_paths.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <atomic>
#include <cerrno>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace caps {

namespace {

std::atomic<void (*)()> write_guard = nullptr;

[[noreturn]] void refuse_entry(const std::filesystem::path& path, mode_t mode) {
  auto kind = S_ISLNK(mode)   ? "a symbolic link"
              : S_ISREG(mode) ? "a hard link"
                              : "not a regular file";
  throw input_error(
    fmt::format("{}: is {}, so using it could change files elsewhere; remove "
                "it, or replace it with a copy",
                path.string(), kind));
}

} // namespace

bool is_plain_name(std::string_view name) {
  using namespace std::string_view_literals;
  return !name.empty() && name != "." && name != ".."
         && name.find_first_of("/\n\0"sv) == name.npos;
}

std::filesystem::path path_beneath(const std::filesystem::path& folder,
                                   const std::filesystem::path& relative) {
  auto result = folder;
  for (const auto& name : relative) {
    if (!is_plain_name(name.native()))
      throw input_error(fmt::format("'{}' is not a valid name for a file in {}",
                                    relative.string(), folder.string()));
    result /= name;
    if (struct stat entry{}; ::lstat(result.c_str(), &entry) == 0
                             && !S_ISDIR(entry.st_mode)
                             && !S_ISREG(entry.st_mode))
      refuse_entry(result, entry.st_mode);
  }
  return result;
}

void require_unshared(const std::filesystem::path& file) {
  if (struct stat entry{}; ::lstat(file.c_str(), &entry) == 0
                           && (!S_ISREG(entry.st_mode) || entry.st_nlink > 1))
    refuse_entry(file, entry.st_mode);
}

void set_write_guard(void (*guard)()) {
  write_guard = guard;
}

void check_may_write() {
  if (auto guard = write_guard.load())
    guard();
}

pinned_directory::pinned_directory(const std::filesystem::path& folder)
  : descriptor_(
      ::open((folder / ".").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)),
    path_(fmt::format("/dev/fd/{}", descriptor_.get())) {
  // Where no path leads through the descriptor, the name has to do.
  if (::access((path_ / ".").c_str(), F_OK) != 0)
    path_ = folder;
  check_may_write();
}

int create_file(const std::filesystem::path& file, int flags) {
  pinned_directory folder{file.parent_path()};
  auto entry = folder / file.filename();
  if (::unlink(entry.c_str()) != 0 && errno != ENOENT)
    return -1;
  return ::open(entry.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | flags,
                0666);
}

} // namespace caps
