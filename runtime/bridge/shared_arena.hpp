#pragma once

#include "runtime/os/file_descriptors.hpp"

#include <cstddef>

namespace caps {

/// A memory file through which tensors pass to and from the Python subprocess
/// (executor) of a protocol or compressor. It grows as either process needs it.
/// A task's executors use a `shared_heap` instead. Not thread-safe.
class shared_arena {
public:
  /// @param name labels the file in /proc
  explicit shared_arena(const char* name = "Python protocol");
  ~shared_arena();

  shared_arena(const shared_arena&) = delete;
  shared_arena& operator=(const shared_arena&) = delete;

  int file() const noexcept { return file_.get(); }

  /// Returns the address of a byte range, valid until the next call.
  /// @throws error if the memory cannot be mapped
  std::byte* at(size_t offset, size_t size);

private:
  unique_fd file_;
  void* address_ = nullptr;
  size_t size_ = 0;
};

} // namespace caps
