#pragma once

#include "messages/tensor_payload.hpp"
#include "runtime/cluster/transport/device_payloads.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace caps {

// Transfers payloads between two local processes through fixed-size slots in
// shared memory. The writer copies a payload into a free slot; the reader uses
// it in place and frees the slot when the last reference is dropped. Untouched
// pages use no memory.
//
// Layout: a table with the device offers (device_payloads.hpp) and one flag per
// slot (0 free, 1 in use), followed by the slots. Both are page-aligned.

/// A shared memory mapping that is unmapped on destruction.
class mapped_memory {
public:
  /// Maps `bytes` bytes of `file`, starting at `offset`.
  /// @throws error if `mmap` fails
  mapped_memory(int file, size_t offset, size_t bytes, bool writable);
  ~mapped_memory();

  mapped_memory(const mapped_memory&) = delete;
  mapped_memory& operator=(const mapped_memory&) = delete;

  std::byte* data() const noexcept { return data_; }

private:
  std::byte* data_;
  size_t bytes_;
};

/// The size and number of slots, which both processes derive from the run plan.
struct slot_shape {
  size_t bytes = 0;
  uint32_t count = 0;

  /// Slot size rounded up to whole pages.
  size_t stride() const noexcept;
  size_t table_bytes() const noexcept;
  size_t total_bytes() const noexcept;
};

/// The sending side of a shared-memory region.
class slot_writer {
public:
  /// Creates the region.
  /// @param devices the devices that payloads may reside on
  /// @throws error if the memory cannot be created or mapped
  explicit slot_writer(const slot_shape& shape,
                       const std::vector<c10::Device>& devices = {});
  ~slot_writer();

  slot_writer(const slot_writer&) = delete;
  slot_writer& operator=(const slot_writer&) = delete;

  /// The descriptor to pass to the reader; owned by this object.
  int file() const noexcept { return file_; }

  /// Acquires a free slot; `nullopt` if the payload is too large or all slots
  /// are in use. Thread-safe.
  std::optional<uint32_t> take(size_t bytes);

  /// Releases a slot that was never announced to the reader.
  void give_back(uint32_t slot);

  /// Writes a payload to an acquired slot. Returns true if the data stayed on
  /// its device and the slot holds an IPC handle.
  bool write(uint32_t slot, const payload_segment& x);

private:
  std::byte* data(uint32_t slot) const noexcept;
  std::atomic<uint32_t>& flag(uint32_t slot) const noexcept;

  slot_shape shape_;
  int file_;
  std::optional<mapped_memory> table_;
  std::optional<mapped_memory> slots_;
  std::optional<device_writer> on_devices_;
};

/// The receiving side of a shared-memory region. Payloads in its slots keep it
/// alive.
class slot_reader : public std::enable_shared_from_this<slot_reader> {
public:
  /// Maps the writer's region and closes `file`.
  /// @throws error if the region has the wrong size or is not sealed against
  ///   resizing
  slot_reader(int file, const slot_shape& shape,
              const std::vector<c10::Device>& devices = {});

  /// Returns the payload in a slot, or null if the index or size is invalid.
  /// Destroying the payload frees the slot.
  /// @param on_device the result of `slot_writer::write`
  std::shared_ptr<const payload_storage> read(uint32_t slot, size_t bytes,
                                              bool on_device);

  void free(uint32_t slot) noexcept;

private:
  slot_shape shape_;
  std::optional<mapped_memory> table_;
  std::optional<mapped_memory> slots_;
  std::optional<device_reader> on_devices_;
};

} // namespace caps
