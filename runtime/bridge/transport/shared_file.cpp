// A growing memory file through which tensors pass to and from Python
// subprocesses (executors).

#include "runtime/bridge/transport/shared_file.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include <sys/mman.h>
#include <unistd.h>

namespace caps {

std::byte* shared_file::map(size_t offset, size_t bytes) {
  // An executor may already have made the file larger, so do not shrink it.
  auto end = static_cast<off_t>(offset + bytes);
  auto* address = MAP_FAILED;
  if (::lseek(descriptor(), 0, SEEK_END) >= end
      || ::ftruncate(descriptor(), end) == 0)
    address = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED,
                     descriptor(), static_cast<off_t>(offset));
  if (address == MAP_FAILED)
    throw error(fmt::format("cannot share {} bytes with the Python executors: "
                            "{}; check ulimit -v and ulimit -f",
                            end, std::strerror(errno)));
  mappings_[static_cast<std::byte*>(address)] = {offset, bytes};
  return static_cast<std::byte*>(address);
}

std::byte* shared_file::at(size_t offset, size_t bytes) {
  // At least one byte, so that the address is never null.
  auto end = offset + bytes + 1;
  if (mappings_.empty() || end > mappings_.begin()->second.bytes) {
    unmap_all();
    map(0, 2 * end); // twice the need, so that remapping is rare
  }
  return mappings_.begin()->first + offset;
}

std::optional<int64_t> shared_file::offset_of(std::byte* address) const {
  auto after = mappings_.upper_bound(address);
  if (after == mappings_.begin())
    return std::nullopt;
  const auto& [start, mapped] = *std::prev(after);
  if (!std::less{}(address, start + mapped.bytes))
    return std::nullopt;
  return static_cast<int64_t>(mapped.offset) + (address - start);
}

void shared_file::unmap_all() noexcept {
  for (const auto& [address, mapped] : std::exchange(mappings_, {}))
    ::munmap(address, mapped.bytes);
}

} // namespace caps
