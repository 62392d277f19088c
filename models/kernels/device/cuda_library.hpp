// Loads the CUDA part of LibTorch, which the program does not link, so that one
// build serves the CPU and CUDA installations of a release of PyTorch.

#pragma once

#include <string>

namespace caps {

/// Why LibTorch cannot use CUDA in this process, or empty if it can.
const std::string& cuda_problem();

/// The driver's name for a visible GPU, such as "NVIDIA H200".
/// @pre CUDA is initialized
std::string cuda_device_name(int index);

} // namespace caps
