#include "models/tensor/large_blocks.hpp"

#include "models/tensor/memory.hpp"

#include <c10/core/CPUAllocator.h>

#include <sys/mman.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <iterator>

namespace caps {

namespace {

/// Pages of this size take a 512th of the faults, where the system has them.
/// Blocks begin at one, which few smaller ones do.
constexpr size_t page = size_t{2} << 20;

large_blocks* only_one = nullptr;

} // namespace

large_blocks::large_blocks(c10::Allocator& others, size_t kept_max)
  : others_(&others), kept_max_(kept_max) {
  only_one = this;
}

large_blocks::~large_blocks() {
  free_until(0);
  only_one = nullptr;
}

c10::DataPtr large_blocks::allocate(size_t size) const {
  auto data = size > smallest ? take(size) : nullptr;
  if (data == nullptr)
    data = others_->raw_allocate(size);
  return {data, data, &free, c10::Device{c10::kCPU}};
}

void large_blocks::copy_data(void* to, const void* from, size_t size) const {
  std::memcpy(to, from, size);
}

c10::DeleterFnPtr large_blocks::raw_deleter() const {
  return &free;
}

size_t large_blocks::kept() const {
  std::lock_guard guard{mutex_};
  return kept_;
}

void large_blocks::free(void* data) {
  auto is_large = data != nullptr
                  && reinterpret_cast<uintptr_t>(data) % page == 0
                  && only_one->give_back(data);
  if (!is_large)
    only_one->others_->raw_deallocate(data);
}

/// The last one freed that is large enough, by a quarter at most, or a new one;
/// null if there is no memory left.
void* large_blocks::take(size_t size) const {
  std::lock_guard guard{mutex_};
  auto fits
    = [&](const block& x) { return x.size >= size && x.size / 5 * 4 <= size; };
  auto found = std::find_if(unused_.rbegin(), unused_.rend(), fits);
  if (found != unused_.rend()) {
    used_.push_back(*found);
    kept_ -= found->size;
    unused_.erase(std::next(found).base());
    return used_.back().data;
  }
  auto whole = (size + page - 1) / page * page;
  auto data = std::aligned_alloc(page, whole);
  if (data == nullptr) {
    free_until(0);
    return nullptr;
  }
  madvise(data, whole, MADV_HUGEPAGE);
  used_.push_back({data, whole});
  return data;
}

/// Whether a block is one of these.
bool large_blocks::give_back(void* data) const {
  std::lock_guard guard{mutex_};
  auto found = std::ranges::find(used_, data, &block::data);
  if (found == used_.end())
    return false;
  unused_.push_back(*found);
  kept_ += found->size;
  used_.erase(found);
  free_until(kept_max_);
  return true;
}

/// Frees what has been unused for longest. @pre mutex_ is held, or nobody else
/// is there
void large_blocks::free_until(size_t kept_max) const {
  while (kept_ > kept_max) {
    kept_ -= unused_.front().size;
    std::free(unused_.front().data);
    unused_.erase(unused_.begin());
  }
}

void keep_large_blocks() {
#ifndef __SANITIZE_ADDRESS__
  // Tensors may be freed after `main`.
  static auto blocks = new large_blocks{*c10::GetDefaultCPUAllocator(),
                                        memory_limit_bytes() / 8};
  c10::SetCPUAllocator(blocks);
#endif
}

} // namespace caps
