#pragma once

#include "messages/out_of_band_payloads.hpp"

#include <c10/core/Device.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

/// Transfers payloads between two processes on the same GPU without going
/// through host memory. Each shared-memory slot (shared_slots.hpp) is paired
/// with a device buffer and holds its IPC handle.
namespace caps {

/// A record in shared memory with which the writer offers a device's memory to
/// the reader.
struct device_offer {
  /// Set by the reader once it has opened `piece`.
  std::atomic<uint32_t> found;
  uint32_t unused;
  /// Identifies the device within the host; 0 for no offer.
  uint64_t device;
  /// IPC handle of a small test buffer.
  std::array<std::byte, 64> piece;
};

/// Maximum number of devices shared by two processes.
constexpr size_t device_offers_max = 4;

/// Returns the payload in host memory, copying it from the device if needed.
payload_segment in_host_memory(payload_segment x);

/// The sending side of device-to-device transfers.
class device_writer {
public:
  /// Offers the memory of `devices`. `offers` must outlive this object.
  device_writer(const std::vector<c10::Device>& devices,
                std::span<device_offer> offers, uint32_t slots,
                size_t slot_bytes);
  ~device_writer();

  device_writer(const device_writer&) = delete;
  device_writer& operator=(const device_writer&) = delete;

  /// Copies a payload to the slot's device buffer and writes the IPC handle to
  /// `note`. Only one thread may use a slot at a time.
  /// @returns false, without copying, unless the payload is on a device that
  ///   the reader has opened
  bool write(uint32_t slot, const payload_segment& x, std::byte* note);

private:
  struct state;

  std::unique_ptr<state> state_;
};

/// The receiving side of device-to-device transfers. Not thread-safe.
class device_reader {
public:
  /// Accepts the offers whose memory it can open on one of `devices`.
  device_reader(const std::vector<c10::Device>& devices,
                std::span<device_offer> offers);
  ~device_reader();

  device_reader(const device_reader&) = delete;
  device_reader& operator=(const device_reader&) = delete;

  /// Returns a copy of the slot's device buffer, on the same device. Propagates
  /// device errors.
  /// @throws error if `note` does not refer to an accepted offer
  std::shared_ptr<const payload_storage>
  read(uint32_t slot, const std::byte* note, size_t bytes);

private:
  struct state;

  std::unique_ptr<state> state_;
};

} // namespace caps
