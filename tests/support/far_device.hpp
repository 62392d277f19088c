#pragma once

#include <c10/core/Device.h>

#include <cstdint>

/// A simulated GPU (the "far device") for machines without one, registered as
/// LibTorch's "privateuseone" backend. Dereferencing its tensor pointers on the
/// host crashes, as with a real GPU. LibTorch operations run on CPU copies and
/// are bit-identical to the CPU. Kernels are built with the C++ compiler, and
/// their threads run sequentially. Unsynchronized accesses from different
/// streams fail (stream_order.hpp).
///
/// Linking this file registers the device. Its capacity is CAPS_FAR_MEMORY
/// bytes, 32 GiB by default.
namespace caps::test {

const c10::Device far_device{c10::DeviceType::PrivateUse1, 0};

/// Returns the number of kernel launches on the simulated GPU.
int64_t far_kernels_run() noexcept;

/// Returns the device in CAPS_TEST_DEVICE, such as "cuda", or else the
/// simulated GPU.
c10::Device device_to_test();

} // namespace caps::test
