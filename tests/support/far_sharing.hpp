#pragma once

#include "models/kernels/device/shared_memory.hpp"

#include <cstdint>
#include <memory>

namespace caps::test {

/// Returns the IPC backend of the simulated GPU (far_device.hpp). All processes
/// report the same device identity.
std::unique_ptr<memory_sharing> make_far_sharing();

/// Returns the number of copies from another process's device memory.
int64_t far_memory_found() noexcept;

} // namespace caps::test
