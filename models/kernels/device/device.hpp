// Selects the CPU or GPU on which a run computes.

#pragma once

#include <c10/core/Device.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace caps {

/// The GPUs of a machine that a process may use. Its i-th user takes the slot
/// `offset + stride * i`, and slot s means the visible GPU s modulo their
/// number. Shares interleave, so that processes spread over the GPUs even if
/// each keeps only its first user busy.
struct device_share {
  uint64_t offset = 0;
  uint64_t stride = 1;

  /// Returns the share of one of `count` trials or node processes, which run
  /// at the same time.
  device_share part(size_t index, size_t count) const {
    return {slot(index), stride * count};
  }

  /// Assigns a GPU to a user: a Python executor, a launched rank, a process of
  /// Flower's clients, or (as user 0) the built-in models.
  uint64_t slot(size_t user) const { return offset + stride * user; }
};

/// The share of this process, by default all GPUs. Set it before planning.
device_share& own_device_share();

/// Resolves a device name and enables LibTorch's deterministic algorithms.
/// @param name "cpu", "cuda", "cuda:N", "auto" ("cuda" if there is a GPU, else
///   the CPU), or another LibTorch device such as "xpu" or "mps". Without an
///   index, `own_device_share` selects the device.
/// @throws input_error if the name is unknown or the device is unavailable
c10::Device find_device(const std::string& name);

/// Remembers a device for `describe_devices`. Thread-safe.
/// @param executor the slot of the Python executor that uses it, if any
void note_device(const std::string& name,
                 std::optional<uint64_t> executor = {});

/// Lists the devices that this process and its executors have taken, as in
/// "cuda:0 (2 executors), cuda:1 (1 executor)". Empty if all use the CPU.
std::string describe_devices();

/// The GPU that the built-in models of this process have taken, as in "NVIDIA
/// H200, CUDA 13.0, cuDNN 9.19.0". Empty if there is none.
std::string gpu_description();

/// Whether forked children can run autograd. If LibTorch has non-CPU devices,
/// the first backward pass starts threads that do not survive a fork. A run
/// then starts its node processes without a fork server.
bool autograd_is_fork_safe();

/// Number of GPUs available to LibTorch.
int count_gpus();

} // namespace caps
