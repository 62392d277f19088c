// A temporary directory that is deleted on destruction. A lock file marks it as
// in use, so that a later process can delete those that killed processes have
// left.

#include "runtime/os/scratch_directory.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <string>
#include <system_error>

#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

namespace caps {

namespace {

namespace fs = std::filesystem;

constexpr auto scratch_name_prefix = "caps-scratch-";
constexpr auto lock_name = "lock";

/// Deletes a directory unless a process holds its lock.
void remove_if_abandoned(const fs::path& folder) {
  unique_fd lock{::open((folder / lock_name).c_str(), O_RDWR | O_CLOEXEC)};
  if (!lock)
    return; // owned by another user, or about to be locked
  std::error_code ignored;
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) == 0)
    fs::remove_all(folder, ignored);
}

void remove_abandoned_directories(const fs::path& parent) {
  std::error_code problem;
  for (fs::directory_iterator i{parent, problem}, end; !problem && i != end;
       i.increment(problem))
    if (i->path().filename().string().starts_with(scratch_name_prefix))
      remove_if_abandoned(i->path());
}

} // namespace

scratch_directory::scratch_directory() {
  auto parent = fs::temp_directory_path();
  remove_abandoned_directories(parent);
  auto pattern
    = (parent / (std::string{scratch_name_prefix} + "XXXXXX")).string();
  if (::mkdtemp(pattern.data()) == nullptr)
    throw error(
      fmt::format("{}: cannot create a temporary directory", pattern));
  path_ = pattern;
  // Lock before renaming, so that the lock file is never visible unlocked.
  auto unnamed = path_ / "unlocked";
  lock_
    = unique_fd{::open(unnamed.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
  if (!lock_ || ::flock(lock_.get(), LOCK_EX | LOCK_NB) != 0
      || ::rename(unnamed.c_str(), (path_ / lock_name).c_str()) != 0) {
    std::error_code ignored;
    fs::remove_all(path_, ignored);
    throw error(
      fmt::format("{}: cannot lock the temporary directory", path_.string()));
  }
}

scratch_directory::~scratch_directory() {
  std::error_code ignored;
  fs::remove_all(path_, ignored);
}

} // namespace caps
