// Transfers payloads (the bytes of tensors) between local processes through
// slots in shared memory. The sender copies a payload into a free slot of its
// pool once, for all receivers. They use it in place, and the slot is free
// again when the last reference is dropped. Untouched pages use no memory.
//
// Each direction of a link also has a table in shared memory: the receiver's
// reference count per slot.

#pragma once

#include "messages/out_of_band_payloads.hpp"
#include "messages/tensor_payload.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

namespace caps {

/// A shared memory mapping that is unmapped on destruction.
class mapped_memory {
public:
  /// Maps the first `bytes` bytes of `file`.
  /// @throws error if `mmap` fails
  mapped_memory(int file, size_t bytes, bool writable);
  ~mapped_memory();

  mapped_memory(const mapped_memory&) = delete;
  mapped_memory& operator=(const mapped_memory&) = delete;

  std::byte* data() const noexcept { return data_; }

private:
  std::byte* data_;
  size_t bytes_;
};

/// The size and number of slots.
struct slot_shape {
  size_t bytes = 0;
  uint32_t count = 0;

  /// Slot size rounded up to whole pages.
  size_t stride() const noexcept;
  size_t table_bytes() const noexcept;
  size_t pool_bytes() const noexcept { return count * stride(); }
};

/// One receiver's references to each slot of a pool.
using slot_references = std::span<std::atomic<uint32_t>>;

/// The slots that the links of a process send from. Thread-safe.
class slot_pool {
public:
  /// @throws error if the memory cannot be created or mapped
  explicit slot_pool(const slot_shape& shape);

  const slot_shape& shape() const noexcept { return shape_; }
  int file() const noexcept { return file_.get(); }
  std::byte* data(uint32_t slot) const noexcept;

  /// A slot is in use while a registered receiver refers to it.
  void add_receiver(slot_references references);
  void remove_receiver(slot_references references);

  struct grant {
    uint32_t slot;
    /// Whether the slot already holds the payload.
    bool is_filled;
  };

  /// Adds a reference to the slot that holds `segment`, or else to a free one.
  /// @returns `nullopt` if there is none, or if the receiver would then refer
  ///   to more than `quota` slots
  std::optional<grant> acquire(const payload_segment& segment,
                               slot_references receiver, uint32_t quota);

  /// Declares that an acquired slot now holds `segment`.
  void mark_filled(uint32_t slot, const payload_segment& segment);

  /// Makes `acquire` fail from now on. Call before removing receivers that may
  /// still read.
  void close();

private:
  struct slot_state {
    std::weak_ptr<const payload_storage> content;
    size_t content_bytes = 0;
    /// Size of the largest payload so far, whose pages stay resident.
    size_t resident_bytes = 0;
  };

  std::optional<uint32_t> find_filled(const payload_segment& segment) const;
  std::optional<uint32_t> take_free(size_t bytes);
  bool is_free(uint32_t slot) const;

  slot_shape shape_;
  unique_fd file_;
  mapped_memory memory_;
  std::mutex mutex_;
  /// The slots that have been used, which are the first ones.
  std::vector<slot_state> slots_;
  std::vector<slot_references> receivers_;
  bool closed_ = false;
};

/// The sending side of a link. Its destruction releases the slots of the
/// receiver.
class slot_writer {
public:
  /// @param quota number of slots that the receiver may hold at a time
  /// @throws error if the table cannot be created or mapped
  slot_writer(std::shared_ptr<slot_pool> pool, uint32_t quota);
  ~slot_writer();

  slot_writer(const slot_writer&) = delete;
  slot_writer& operator=(const slot_writer&) = delete;

  /// The descriptors of the table and the pool, to pass to the reader.
  std::vector<int> files() const { return {file_.get(), pool_->file()}; }

  /// Puts a payload in a slot and returns its index; `nullopt` if the payload
  /// is too large or no slot is available. Thread-safe.
  std::optional<uint32_t> write(const payload_segment& segment);

  /// Releases a slot that was never announced to the reader.
  void give_back(uint32_t slot);

private:
  std::shared_ptr<slot_pool> pool_;
  uint32_t quota_;
  unique_fd file_;
  mapped_memory table_;
  slot_references references_;
};

/// The receiving side of a link. Payloads in its slots keep it alive.
class slot_reader : public std::enable_shared_from_this<slot_reader> {
public:
  /// Maps the `slot_writer::files`.
  /// @param least the slot size, and the least number of slots in the pool
  /// @throws error if a file has the wrong size or is not sealed against
  ///   resizing
  slot_reader(std::span<const unique_fd> files, const slot_shape& least);

  /// Returns the payload in a slot, or null if the index or size is invalid.
  /// Destroying the payload releases the slot.
  std::shared_ptr<const payload_storage> read(uint32_t slot, size_t bytes);

  void free(uint32_t slot) noexcept;

private:
  slot_shape shape_;
  mapped_memory table_;
  mapped_memory slots_;
};

} // namespace caps
