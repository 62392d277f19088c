#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>

/// Device memory IPC. Processes that share a device exchange tensors without
/// copying them through host memory.
namespace caps {

/// Opaque handle by which another process opens a device allocation.
using device_ipc_handle = std::array<std::byte, 64>;

/// A device allocation exported to other processes.
struct shared_memory {
  /// A Byte tensor.
  at::Tensor memory;
  device_ipc_handle name{};
};

/// A mapping of another process's allocation. The exporter must keep the
/// allocation until all mappings are closed.
class device_ipc_mapping {
public:
  virtual ~device_ipc_mapping() = default;

  /// Synchronously copies the leading bytes into `to`, a 1-D Byte tensor on the
  /// same device.
  virtual void copy_to(const at::Tensor& to) const = 0;
};

/// The IPC backend for one device type.
class memory_sharing {
public:
  virtual ~memory_sharing() = default;

  /// Returns a device id that is unique on this host and equal in all
  /// processes.
  virtual uint64_t identity(c10::Device device) const = 0;

  virtual shared_memory make(c10::Device device, int64_t bytes) const = 0;

  /// Maps an exported allocation.
  /// @throws error if the handle is invalid
  virtual std::unique_ptr<device_ipc_mapping>
  open(c10::Device device, const device_ipc_handle& name, int64_t bytes) const
    = 0;
};

/// Registers the IPC backend for a device type. Must not be called while such
/// devices are in use.
void set_memory_sharing(c10::DeviceType type,
                        std::unique_ptr<memory_sharing> how);

/// Returns the IPC backend for a device type, or null.
const memory_sharing* sharing_of(c10::DeviceType type) noexcept;

/// Returns the CUDA IPC backend, or null in a build without CUDA.
std::unique_ptr<memory_sharing> make_cuda_sharing();

} // namespace caps
