#pragma once

#include "runtime/os/file_descriptors.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

namespace caps {

/// A growing memory file that Python subprocesses (executors) map too. It is
/// not in /dev/shm, whose size containers limit. A protocol's call copies its
/// tensors to it, and a task's `shared_heap` allocates in it. Not thread-safe.
class shared_file {
public:
  /// @param name labels the file in /proc
  explicit shared_file(const char* name) : file_(make_memory_file(name)) {}
  ~shared_file() { unmap_all(); }

  shared_file(const shared_file&) = delete;
  shared_file& operator=(const shared_file&) = delete;

  int descriptor() const noexcept { return file_.get(); }

  /// Maps a byte range, and extends the file to its end if necessary.
  /// @pre `offset` is a multiple of the page size
  /// @throws error if the memory cannot be mapped
  std::byte* map(size_t offset, size_t bytes);

  /// Returns the address of any byte range, valid until the next call. Use
  /// either this or `map`.
  /// @throws error if the memory cannot be mapped
  std::byte* at(size_t offset, size_t bytes);

  /// Returns the offset of a mapped address in the file; unset for any other.
  std::optional<int64_t> offset_of(std::byte* address) const;

private:
  struct mapping {
    size_t offset = 0;
    size_t bytes = 0;
  };

  void unmap_all() noexcept;

  unique_fd file_;
  /// By address.
  std::map<std::byte*, mapping> mappings_;
};

} // namespace caps
