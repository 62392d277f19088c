// Holds the bytes of run snapshots on their way to and from the disk. The first
// `snapshot_memory_bytes` are in ordinary memory, so that a small run needs no
// temporary file. The file for the rest exists only while it is in use.

#include "runtime/engine/snapshots/snapshot_storage.hpp"

#include "runtime/os/spill_file.hpp"

#include <ATen/ops/from_blob.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>

namespace caps {

namespace {

std::shared_ptr<spill_file> snapshot_spill_file() {
  static std::mutex mutex;
  static std::weak_ptr<spill_file> current;
  std::lock_guard lock{mutex};
  auto result = current.lock();
  // A snapshot is read and written in order, so keep little of it.
  if (result == nullptr)
    current = result
      = std::make_shared<spill_file>(/*resident_bytes_max=*/16'000'000);
  return result;
}

std::shared_ptr<void> allocate_snapshot_block(size_t size) {
  static std::atomic<size_t> in_memory = 0;
  // A snapshot with a block this large has several, and needs the file anyway.
  constexpr size_t large_bytes = snapshot_memory_bytes / 4;
  if (size > large_bytes || in_memory + size > snapshot_memory_bytes)
    if (auto block = snapshot_spill_file()->allocate(size))
      return block;
  auto* block = ::operator new(size);
  in_memory += size;
  return {block, [size](void* freed) {
            ::operator delete(freed);
            in_memory -= size;
          }};
}

} // namespace

at::Tensor allocate_snapshot_bytes(size_t size) {
  auto block = allocate_snapshot_block(size);
  return byte_vector({{static_cast<const char*>(block.get()), size}, block});
}

shared_bytes to_snapshot_bytes(const tensor_file& contents) {
  return share_bytes(to_safetensors(contents, allocate_snapshot_bytes));
}

shared_bytes share_bytes(const at::Tensor& vector) {
  return {{static_cast<const char*>(vector.const_data_ptr()), vector.nbytes()},
          std::make_shared<at::Tensor>(vector)};
}

at::Tensor byte_vector(const shared_bytes& bytes) {
  auto keep_alive = [bytes](void*) {};
  return at::from_blob(const_cast<char*>(bytes.empty() ? "" : bytes.data()),
                       {std::ssize(bytes)}, keep_alive, at::dtype(at::kByte));
}

void snapshot_writer::bytes(std::string_view name, std::string& value) {
  constexpr size_t large_bytes_min = 64 << 10;
  if (value.size() < large_bytes_min)
    return state_writer::bytes(name, value);
  auto copy = allocate_snapshot_bytes(value.size());
  value.copy(static_cast<char*>(copy.data_ptr()), value.size());
  large_.push_back({full(name), std::move(copy)});
}

tensor_file snapshot_writer::contents() const {
  auto result = state_writer::contents();
  result.tensors.insert(result.tensors.end(), large_.begin(), large_.end());
  return result;
}

} // namespace caps
