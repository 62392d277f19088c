#pragma once

#include <ATen/core/TensorBody.h>

namespace caps::bench {

/// Returns float32 tensor options for the benchmark device: CAPS_BENCH_DEVICE
/// (same syntax as `model.device`), or the CPU.
const at::TensorOptions& bench_floats();

/// Blocks until the benchmark device has finished all queued work.
void wait_for_device();

} // namespace caps::bench
