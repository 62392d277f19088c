#include "tests/bench/bench_device.hpp"

#include "models/kernels/device/device.hpp"

#include <ATen/ops/zeros.h>

#include <cstdlib>

namespace caps::bench {

const at::TensorOptions& bench_floats() {
  static const auto result = [] {
    const auto* name = std::getenv("CAPS_BENCH_DEVICE");
    return at::device(find_device(name == nullptr ? "cpu" : name))
      .dtype(at::kFloat);
  }();
  return result;
}

void wait_for_device() {
  // The stream runs in order, so a copy to the host waits for all earlier work.
  if (!bench_floats().device().is_cpu())
    at::zeros({1}, bench_floats()).cpu();
}

} // namespace caps::bench
