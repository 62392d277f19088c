#pragma once

#include "models/kernels/device/kernels.hpp"

#include <memory>

namespace caps::test {

/// Returns the kernel compiler of the simulated GPU (far_device.hpp). It builds
/// kernels with the C++ compiler and runs them on the CPU.
std::unique_ptr<kernel_compiler> make_far_kernels();

} // namespace caps::test
