// Keeps a copy in memory of a configuration file that was given as a pipe. A
// pipe can be read only once, but the runtime may read the file again, even
// after it re-executes itself. The copy is therefore found through the open
// descriptors, not through a variable.

#include "runtime/os/pipe_cache.hpp"

#include "runtime/os/file_descriptors.hpp"

#include <fmt/format.h>

#include <optional>
#include <string>

#include <fcntl.h>
#include <sys/stat.h>

namespace caps {

namespace {

/// The name of the memory file that caches `file`; none for a regular file.
std::optional<std::string> cache_name(const std::filesystem::path& file) {
  struct stat status{};
  if (::stat(file.c_str(), &status) != 0 || S_ISREG(status.st_mode))
    return std::nullopt;
  return fmt::format("pipe({},{})", status.st_dev, status.st_ino);
}

} // namespace

void cache_if_pipe(const std::filesystem::path& file,
                   std::string_view content) {
  auto name = cache_name(file);
  if (!name)
    return;
  // The copy stays open, also across `exec`.
  ::fcntl(make_memory_file(*name, content).release(), F_SETFD, 0);
}

std::filesystem::path cached_path_of(const std::filesystem::path& file) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  if (auto name = cache_name(file))
    for (const auto& entry :
         fs::directory_iterator{descriptor_directory, ignored})
      if (fs::read_symlink(entry, ignored)
            .string()
            .starts_with("/memfd:" + *name))
        return entry.path();
  return file;
}

} // namespace caps
