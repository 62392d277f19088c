// Selects the CPU or GPU on which a run computes.

#pragma once

#include <c10/core/Device.h>

#include <string>

namespace caps {

/// Resolves a device name and enables LibTorch's deterministic algorithms where
/// available.
/// @param name "cpu", "cuda", "cuda:N", "auto" (the first GPU if any, else the
///   CPU), or another LibTorch device such as "xpu" or "mps"
/// @throws input_error if the name is unknown or the device is unavailable
c10::Device find_device(const std::string& name);

/// Whether forked children can run autograd. If LibTorch has non-CPU devices,
/// the first backward pass starts threads that do not survive a fork. A run
/// then starts its node processes without a fork server.
bool autograd_is_fork_safe();

/// Number of GPUs available to LibTorch.
int count_gpus();

} // namespace caps
