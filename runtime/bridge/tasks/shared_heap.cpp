// Allocates vectors in a memory file that all Python processes of a task map,
// so that requests need not copy them. `input` and `output` return a vector
// itself if it is already in the heap. `route` makes that the usual
// case, by routing all LibTorch allocations of the model's size here.

#include "runtime/bridge/tasks/shared_heap.hpp"

#include "messages/base/errors.hpp"

#include <ATen/ops/from_blob.h>
#include <c10/core/CPUAllocator.h>

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <bit>
#include <utility>

namespace caps {

namespace {

/// The alignment of LibTorch's own allocator. With another alignment, BLAS
/// might round differently.
constexpr size_t heap_alignment = 64;
/// A multiple of every page size.
constexpr size_t heap_segment_unit = 1 << 20;

size_t next_multiple(size_t value, size_t unit) {
  return (value + unit - 1) / unit * unit;
}

/// Rounds up to one of eight sizes per power of two, so that an optimizer's
/// state of varying size can reuse free blocks. The padding is cheap, because
/// untouched pages take no memory.
size_t heap_block_size(size_t bytes) {
  return next_multiple(std::max<size_t>(bytes, 1),
                       std::max(heap_alignment, std::bit_floor(bytes) / 8));
}

} // namespace

/// The file begins with a count of the bytes that had to be copied.
shared_heap::shared_heap() {
  copied_bytes_ = reinterpret_cast<uint64_t*>(take_block(heap_alignment));
}

shared_vector shared_heap::empty(int64_t numel, at::ScalarType dtype) {
  auto bytes
    = heap_block_size(static_cast<size_t>(numel) * c10::elementSize(dtype));
  auto* address = take_block(bytes);
  auto give_back = [self = shared_from_this(), address, bytes](void*) {
    std::lock_guard lock{self->mutex_};
    self->free_[bytes].push_back(address);
  };
  auto tensor = at::from_blob(address, {numel}, give_back, at::dtype(dtype));
  // Without an allocator, a tensor counts as borrowed, and the recorder would
  // copy it.
  tensor.storage().unsafeGetStorageImpl()->set_allocator(
    c10::GetDefaultCPUAllocator());
  return {std::move(tensor), offset_of(address).value()};
}

std::optional<shared_vector> shared_heap::find(const at::Tensor& vector) const {
  if (!vector.is_cpu() || !vector.is_contiguous())
    return std::nullopt;
  auto offset = offset_of(static_cast<std::byte*>(vector.data_ptr()));
  if (!offset || static_cast<size_t>(*offset) % heap_alignment != 0)
    return std::nullopt;
  return shared_vector{vector, *offset};
}

void shared_heap::count_copy(size_t bytes) {
  std::atomic_ref{* copied_bytes_} += bytes;
}

void shared_heap::trim() {
  constexpr size_t large_block_bytes = size_t{32} << 20;
  std::lock_guard lock{mutex_};
  for (const auto& [bytes, blocks] : free_)
    if (bytes >= large_block_bytes)
      for (auto* block : blocks)
        discard_shared_pages(block, bytes);
}

std::optional<int64_t> shared_heap::offset_of(std::byte* address) const {
  std::lock_guard lock{mutex_};
  return file_.offset_of(address);
}

std::byte* shared_heap::take_block(size_t bytes) {
  std::lock_guard lock{mutex_};
  if (auto& blocks = free_[bytes]; !blocks.empty()) {
    auto* result = blocks.back();
    blocks.pop_back();
    return result;
  }
  if (bytes > unused_bytes_)
    add_segment(bytes);
  unused_bytes_ -= bytes;
  return std::exchange(unused_, unused_ + bytes);
}

void shared_heap::add_segment(size_t block_bytes) {
  // Before growing, release the pages of the free blocks, because their sizes
  // may never be requested again.
  for (const auto& [size, blocks] : free_)
    for (auto* block : blocks)
      discard_shared_pages(block, size);
  // Growing by a factor keeps the number of mappings small.
  auto bytes = next_multiple(next_multiple(file_bytes_ / 4 + 1, block_bytes),
                             heap_segment_unit);
  unused_ = file_.map(file_bytes_, bytes);
  unused_bytes_ = bytes;
  file_bytes_ += bytes;
}

allocation_route shared_heap::route(size_t bytes) {
  auto allocate = [self = shared_from_this(), bytes](size_t wanted) {
    if (wanted != bytes)
      return std::shared_ptr<void>{};
    auto block = self->empty(static_cast<int64_t>(bytes), at::kByte).tensor;
    return std::shared_ptr<void>{block.data_ptr(), [block](void*) {}};
  };
  return allocation_route{{.bytes_min = bytes, .allocate = allocate}};
}

} // namespace caps
