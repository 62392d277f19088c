#include "models/io/image_cache.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/files.hpp"

#include <filesystem>

#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

namespace caps {

namespace {

namespace fs = std::filesystem;

int open_cache(const fs::path& path, uint64_t content) {
  for (int attempt = 0; attempt < 2; ++attempt) {
    auto file = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (file < 0)
      return -1;
    uint64_t stored = 0;
    auto count = ::pread(file, &stored, sizeof stored, 0);
    if (count == sizeof stored && stored == content)
      return file;
    if (count == 0
        && ::pwrite(file, &content, sizeof content, 0) == sizeof content)
      return file;
    // Existing mappings of the old file stay valid.
    ::close(file);
    ::unlink(path.c_str());
  }
  return -1;
}

} // namespace

image_cache::image_cache(const std::string& name, uint64_t content,
                         size_t bytes)
  : bytes_(bytes) {
  auto folder = cache_folder();
  std::error_code problem;
  if (folder.empty() || (fs::create_directories(folder, problem), problem))
    return;
  file_ = open_cache(folder / name, content);
}

image_cache::~image_cache() {
  if (file_ >= 0)
    ::close(file_);
}

int64_t image_cache::offset_of(int64_t slot) const {
  return static_cast<int64_t>(sizeof(uint64_t))
         + slot * static_cast<int64_t>(bytes_ + sizeof(uint64_t));
}

bool image_cache::read(int64_t slot, std::span<std::byte> out) const {
  if (file_ < 0)
    return false;
  uint64_t sum = 0;
  iovec parts[] = {{&sum, sizeof sum}, {out.data(), out.size()}};
  auto count = ::preadv(file_, parts, 2, offset_of(slot));
  return count == static_cast<ssize_t>(sizeof sum + out.size()) && sum != 0
         && sum == checksum(out);
}

void image_cache::write(int64_t slot, std::span<const std::byte> data) const {
  if (file_ < 0)
    return;
  auto sum = checksum(data);
  iovec parts[]
    = {{&sum, sizeof sum}, {const_cast<std::byte*>(data.data()), data.size()}};
  // If writing fails, such as on a full disk, the next run decodes again.
  [[maybe_unused]] auto count = ::pwritev(file_, parts, 2, offset_of(slot));
}

} // namespace caps
