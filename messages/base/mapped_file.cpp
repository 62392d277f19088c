// A read-only memory map of a file.

#include "messages/base/mapped_file.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/unique_fd.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

namespace caps {

mapped_file::mapped_file(const std::string& path) {
  auto problem = [&](int code) {
    return data_error(
      fmt::format("{}: cannot be read: {}", path, std::strerror(code)));
  };
  // Without O_NONBLOCK, opening a FIFO would wait for a writer.
  unique_fd file{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
  struct stat info{};
  if (!file || ::fstat(file.get(), &info) != 0)
    throw problem(errno);
  if (!S_ISREG(info.st_mode))
    throw problem(S_ISDIR(info.st_mode) ? EISDIR : EINVAL);
  auto size = static_cast<size_t>(info.st_size);
  if (size == 0)
    return;
  auto begin = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, file.get(), 0);
  if (begin == MAP_FAILED)
    throw problem(errno);
  bytes_ = {static_cast<const std::byte*>(begin), size};
  // Copy a small file, to save a mapping.
  if (constexpr size_t copied_max = 256 << 10; size <= copied_max) {
    copy_.assign(bytes_.begin(), bytes_.end());
    ::munmap(begin, size);
    bytes_ = copy_;
  }
}

mapped_file::~mapped_file() {
  if (!bytes_.empty() && copy_.empty())
    ::munmap(const_cast<std::byte*>(bytes_.data()), bytes_.size());
}

} // namespace caps
