// A read-only memory map of a file.

#include "messages/base/mapped_file.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

namespace caps {

mapped_file::mapped_file(const std::string& path) {
  auto problem = [&](int code) {
    return data_error(
      fmt::format("{}: cannot be read: {}", path, std::strerror(code)));
  };
  // Without O_NONBLOCK, opening a FIFO would wait for a writer.
  auto file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0)
    throw problem(errno);
  struct stat info{};
  auto code = ::fstat(file, &info) != 0 ? errno
              : S_ISDIR(info.st_mode)   ? EISDIR
              : !S_ISREG(info.st_mode)  ? EINVAL
                                        : 0;
  auto size = static_cast<size_t>(info.st_size);
  if (code == 0 && size > 0) {
    auto begin = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, file, 0);
    if (begin == MAP_FAILED)
      code = errno;
    else
      bytes_ = {static_cast<const std::byte*>(begin), size};
  }
  ::close(file);
  if (code != 0)
    throw problem(code);
  // Copy a small file, to save a mapping.
  if (constexpr size_t copied_max = 256 << 10; size > 0 && size <= copied_max) {
    copy_.assign(bytes_.begin(), bytes_.end());
    ::munmap(const_cast<std::byte*>(bytes_.data()), size);
    bytes_ = copy_;
  }
}

mapped_file::~mapped_file() {
  if (!bytes_.empty() && copy_.empty())
    ::munmap(const_cast<std::byte*>(bytes_.data()), bytes_.size());
}

} // namespace caps
