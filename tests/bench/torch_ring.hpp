#pragma once

#include <cstdint>
#include <functional>

namespace caps::bench {

/// Returns a baseline for D-SGD on a ring of three nodes in plain LibTorch:
/// LeNet-5 modules, torch::optim::SGD, batches from one image tensor, and
/// parameter averaging after each step. It has no actors, messages or metrics.
/// @param batches steps per node in one call of the result
/// @param threads number of threads that compute gradients
std::function<void()> torch_ring(int64_t batches, int threads);

} // namespace caps::bench
