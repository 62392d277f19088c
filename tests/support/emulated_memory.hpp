#pragma once

#include "tests/support/stream_order.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

namespace caps::test {

/// Allocator of the emulated GPU (emulated_device.hpp). The memory is mapped
/// twice: inaccessible at the addresses that tensors use, and read-write for
/// the simulation.
class emulated_memory {
public:
  static emulated_memory& instance();

  /// @throws c10::Error if the device is out of memory, as for a GPU
  void* allocate(size_t bytes);
  void release(void* address);

  /// Returns the offset from a device address to its host alias.
  std::ptrdiff_t distance() const noexcept { return host_base_ - device_base_; }

  size_t offset_of(const void* address) const noexcept {
    return static_cast<size_t>(static_cast<const std::byte*>(address)
                               - device_base_);
  }

  /// Records an access to this address by the current stream.
  void read(const void* address) {
    order_.read(current_stream(), allocation_at(address));
  }
  void write(const void* address) {
    order_.write(current_stream(), allocation_at(address));
  }

  /// Returns the race detector. Operations run immediately, so missing
  /// synchronization would otherwise go unnoticed.
  stream_order& order() noexcept { return order_; }

  /// Returns this thread's stream, initially 0. LibTorch propagates it to
  /// autograd threads, like a GPU stream.
  static int64_t current_stream();
  static void switch_stream(int64_t to);

private:
  emulated_memory();

  /// Returns the id of the allocation that contains `address`.
  uint64_t allocation_at(const void* address);

  std::byte* host_base_;
  std::byte* device_base_;
  size_t limit_;
  std::mutex mutex_;
  size_t next_ = 0;
  /// Stream and size of each allocation, by offset.
  std::map<size_t, std::pair<int64_t, size_t>> allocations_;
  /// Free lists by stream and size. As on a GPU, memory is reused only within a
  /// stream.
  std::map<std::pair<int64_t, size_t>, std::vector<size_t>> free_;
  stream_order order_;
};

} // namespace caps::test
