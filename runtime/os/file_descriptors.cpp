// Creates file descriptors: memory files, pipes and socket pairs.

#include "runtime/os/file_descriptors.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <memory>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace caps {

namespace {

constexpr int size_seals = F_SEAL_SHRINK | F_SEAL_GROW;

error memory_file_error(const std::string& name) {
  return error(fmt::format("cannot create the memory file '{}': {}", name,
                           errno == ENOSYS
                             ? "this system lacks memfd_create (Linux 3.17)"
                             : std::strerror(errno)));
}

} // namespace

unique_fd make_memory_file(const std::string& name, std::string_view content) {
  unique_fd result{::memfd_create(name.c_str(), MFD_CLOEXEC)};
  if (!result
      || ::pwrite(result.get(), content.data(), content.size(), 0)
           != std::ssize(content))
    throw memory_file_error(name);
  return result;
}

/// Seals the size, so that no other process can shrink the file under a
/// mapping.
unique_fd make_sealed_memory_file(const std::string& name, size_t bytes) {
  unique_fd result{
    ::memfd_create(name.c_str(), MFD_CLOEXEC | MFD_ALLOW_SEALING)};
  if (!result || ::ftruncate(result.get(), static_cast<off_t>(bytes)) != 0
      || ::fcntl(result.get(), F_ADD_SEALS, size_seals) != 0)
    throw memory_file_error(name);
  return result;
}

void discard_shared_pages(void* address, size_t bytes) {
  auto page = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  if (std::align(page, page, address, bytes) != nullptr)
    ::madvise(address, bytes / page * page, MADV_REMOVE);
}

size_t sealed_size(const unique_fd& file) {
  struct stat status{};
  auto seals = ::fcntl(file.get(), F_GET_SEALS);
  auto is_sealed = seals >= 0 && (seals & size_seals) == size_seals;
  return is_sealed && ::fstat(file.get(), &status) == 0
           ? static_cast<size_t>(status.st_size)
           : 0;
}

unix_socket_pair make_socket_pair(int type, std::string_view purpose) {
  int ends[2];
  if (::socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ends) != 0)
    throw error(fmt::format("cannot {}: {}", purpose, std::strerror(errno)));
  return {unique_fd{ends[0]}, unique_fd{ends[1]}};
}

pipe_ends make_pipe(std::string_view purpose) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0)
    throw error(fmt::format("cannot {}: {}", purpose, std::strerror(errno)));
  return {unique_fd{ends[0]}, unique_fd{ends[1]}};
}

int descriptor_bound() {
  // Covers what other threads open until the child starts, because they get the
  // lowest free numbers.
  constexpr int headroom = 1024;
  // Some containers allow a billion descriptors, which is too many to close.
  constexpr long unlisted_max = 65'536;
  std::error_code problem;
  int highest = 0;
  for (std::filesystem::directory_iterator i{descriptor_directory, problem},
       end;
       i != end; i.increment(problem))
    highest = std::max(highest, std::atoi(i->path().filename().c_str()));
  if (problem)
    return static_cast<int>(std::min(::sysconf(_SC_OPEN_MAX), unlisted_max));
  return highest + headroom;
}

unique_fd open_working_directory() {
  return unique_fd{::open("/proc/self/cwd", O_PATH | O_CLOEXEC)};
}

void sync_file_system(const std::filesystem::path& folder) {
  const auto* path = folder.empty() ? "." : folder.c_str();
  unique_fd directory{::open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!directory || ::syncfs(directory.get()) != 0)
    throw error(fmt::format("cannot sync {}: {}", path, std::strerror(errno)));
}

} // namespace caps
