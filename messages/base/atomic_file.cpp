// Writes a file atomically: data goes to a temporary file in the same
// directory, which is synced and renamed.

#include "messages/base/atomic_file.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/safe_paths.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

namespace caps {

namespace {

error refused(const char* description, const std::filesystem::path& path) {
  return error(fmt::format("cannot {} {}: {}", description, path.string(),
                           std::strerror(errno)));
}

/// Makes the entries of a directory durable. Errors call it `name`.
void sync_directory(const pinned_directory& folder,
                    const std::filesystem::path& name) {
  unique_fd directory{
    ::open((folder / ".").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!directory)
    throw refused("open", name / ".");
  if (::fsync(directory.get()) != 0)
    throw refused("sync", name / ".");
}

} // namespace

atomic_file::atomic_file(std::filesystem::path path)
  : path_(std::move(path)), temporary_(path_) {
  temporary_ += temporary_suffix;
  file_ = unique_fd{create_file(temporary_)};
  if (!file_)
    throw refused("create", temporary_);
}

atomic_file::~atomic_file() {
  file_ = {};
  if (!committed_)
    ::unlink(
      (pinned_directory{path_.parent_path()} / temporary_.filename()).c_str());
}

void atomic_file::write(std::span<const std::byte> bytes) {
  while (!bytes.empty()) {
    auto n = ::write(file_.get(), bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR)
      continue;
    if (n < 0)
      throw refused("write", temporary_);
    bytes = bytes.subspan(static_cast<size_t>(n));
  }
}

void atomic_file::commit(fsync_mode sync_mode) {
  // Sync the data before the rename, so that the name never refers to a partial
  // file. Then sync the directory, which makes the rename itself durable.
  if (sync_mode == fsync_mode::now && ::fsync(file_.get()) != 0)
    throw refused("sync", temporary_);
  file_ = {};
  pinned_directory folder{path_.parent_path()};
  auto from = folder / temporary_.filename();
  auto to = folder / path_.filename();
  if (std::rename(from.c_str(), to.c_str()) != 0)
    throw refused("rename", temporary_);
  committed_ = true;
  if (sync_mode == fsync_mode::now)
    sync_directory(folder, path_.parent_path());
}

void write_file(const std::filesystem::path& file, std::string_view content,
                fsync_mode sync_mode) {
  atomic_file out{file};
  out.write(std::as_bytes(std::span{content}));
  out.commit(sync_mode);
}

} // namespace caps
