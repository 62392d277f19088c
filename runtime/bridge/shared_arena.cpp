// A growing memory file through which tensors pass to and from the Python
// subprocess (executor) of a protocol or compressor. A task uses `shared_heap`
// instead. Growing remaps the file, so an address is valid only until the next
// call of `at`.

#include "runtime/bridge/shared_arena.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>

#include <sys/mman.h>
#include <unistd.h>

namespace caps {

shared_arena::shared_arena(const char* name) : file_(make_memory_file(name)) {}

shared_arena::~shared_arena() {
  if (address_ != nullptr)
    ::munmap(address_, size_);
}

std::byte* shared_arena::at(size_t offset, size_t size) {
  // At least one byte, so that the address is never null.
  if (auto end = offset + size + 1; end > size_) {
    // Map twice the need, so that remapping is rare. The executor may already
    // have made the file larger, so take care not to shrink it.
    auto requested = static_cast<off_t>(2 * end);
    auto* address = MAP_FAILED;
    if (::lseek(file(), 0, SEEK_END) >= requested
        || ::ftruncate(file(), requested) == 0)
      address = ::mmap(nullptr, 2 * end, PROT_READ | PROT_WRITE, MAP_SHARED,
                       file(), 0);
    if (address == MAP_FAILED)
      throw error(
        fmt::format("cannot share {} bytes with a Python executor: {}",
                    requested, std::strerror(errno)));
    if (address_ != nullptr)
      ::munmap(address_, size_);
    address_ = address;
    size_ = 2 * end;
  }
  return static_cast<std::byte*>(address_) + offset;
}

} // namespace caps
