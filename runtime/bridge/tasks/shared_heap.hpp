#pragma once

#include "models/tensor/allocation_route.hpp"
#include "runtime/bridge/tasks/vector_heap.hpp"
#include "runtime/bridge/transport/shared_file.hpp"

#include <ATen/core/Tensor.h>

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace caps {

/// Allocates vectors in a memory file that all forked executors of a task map.
///
/// The file grows by segments, and no vector spans two of them. Freed blocks
/// are reused, because faulting pages in costs several times as much as copying
/// them.
///
/// Thread-safe. Create it with `make_shared`; its tensors keep it alive.
class shared_heap final : public vector_heap,
                          public std::enable_shared_from_this<shared_heap> {
public:
  shared_heap();

  int file() const noexcept { return file_.descriptor(); }

  /// @throws error if the memory cannot be mapped
  shared_vector empty(int64_t numel, at::ScalarType dtype) override;

  std::optional<shared_vector> find(const at::Tensor& vector) const override;

  /// Gives the pages of large free blocks back to the system.
  void trim();

  /// While the result exists, LibTorch allocates every CPU tensor of exactly
  /// `bytes` bytes here. With the size of the model, this puts the nodes'
  /// weights and gradients in shared memory, whichever code creates them, so
  /// requests need not copy them.
  allocation_route route(size_t bytes);

private:
  /// The first 64 bits of the file count these bytes, for tests and profiles.
  void count_copy(size_t bytes) override;
  std::optional<int64_t> offset_of(std::byte* address) const;
  std::byte* take_block(size_t bytes);

  // Needs the lock.
  void add_segment(size_t block_bytes);

  shared_file file_{"Python task"};
  uint64_t* copied_bytes_ = nullptr;
  mutable std::mutex mutex_;
  size_t file_bytes_ = 0;
  /// The part of the last segment that has never been allocated.
  std::byte* unused_ = nullptr;
  size_t unused_bytes_ = 0;
  /// The free blocks, by size. The most recently freed block is reused first,
  /// because it is the most likely to be in a CPU cache.
  std::map<size_t, std::vector<std::byte*>> free_;
};

} // namespace caps
