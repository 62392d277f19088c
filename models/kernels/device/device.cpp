// Resolves a device name to the CPU or GPU on which a run computes, and turns
// on deterministic kernels for a GPU. Also tells whether autograd survives a
// fork, which it does only without such devices. That is one of the conditions
// for forking node processes instead of starting them anew.

#include "models/kernels/device/device.hpp"

#include "messages/base/errors.hpp"

#include <ATen/Context.h>
#include <ATen/ops/zeros.h>

#include <c10/core/impl/DeviceGuardImplInterface.h>

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <optional>
#include <string_view>

namespace caps {

namespace {

constexpr std::string_view cuda = "cuda";

/// Returns N for "cuda:N", 0 for "cuda", and `nullopt` otherwise.
std::optional<int> gpu_number(std::string_view name) {
  if (!name.starts_with(cuda))
    return std::nullopt;
  name.remove_prefix(cuda.size());
  if (name.empty())
    return 0;
  if (name.front() != ':')
    return std::nullopt;
  name.remove_prefix(1);
  int result = 0;
  auto [end, problem]
    = std::from_chars(name.data(), name.data() + name.size(), result);
  if (problem != std::errc{} || end != name.data() + name.size() || result < 0)
    return std::nullopt;
  return result;
}

std::string describe_gpus() {
  if (!at::detail::getCUDAHooks().hasCUDART())
    return "this build has no CUDA (see models/README.md#gpus)";
  if (count_gpus() == 0)
    return "CUDA found no GPU (check nvidia-smi and CUDA_VISIBLE_DEVICES)";
  return fmt::format("this machine has {} GPU{}", count_gpus(),
                     count_gpus() == 1 ? "" : "s");
}

c10::Device with_deterministic_kernels(c10::Device device) {
  // cuBLAS reads this at startup and needs it for deterministic reductions.
  ::setenv("CUBLAS_WORKSPACE_CONFIG", ":4096:8", /*overwrite=*/0);
  auto& settings = at::globalContext();
  settings.setBenchmarkCuDNN(false);
  settings.setDeterministicCuDNN(true);
  settings.setDeterministicAlgorithms(true, /*warn_only=*/true);
  return device;
}

/// Resolves a LibTorch device name if a test tensor can be created and read
/// there.
std::optional<c10::Device> other_device(const std::string& name) {
  try {
    auto probe = at::zeros({1}, c10::Device{name});
    probe.item();
    return probe.device(); // includes the device index
  } catch (const c10::Error&) {
    return std::nullopt;
  }
}

} // namespace

bool autograd_is_fork_safe() {
  return std::ranges::all_of(
    c10::impl::device_guard_impl_registry, [](const auto& entry) {
      const auto* device = entry.load();
      if (device == nullptr)
        return true;
      auto type = device->type();
      return type == c10::DeviceType::CPU || type == c10::DeviceType::Meta
             || type == c10::DeviceType::Lazy || device->deviceCount() == 0;
    });
}

int count_gpus() {
  return at::hasCUDA() ? at::detail::getCUDAHooks().getNumGPUs() : 0;
}

c10::Device find_device(const std::string& name) {
  if (name == "cpu" || (name == "auto" && count_gpus() == 0))
    return c10::kCPU;
  auto number = name == "auto" ? 0 : gpu_number(name);
  if (!number) {
    if (auto other = other_device(name))
      return with_deterministic_kernels(*other);
    throw input_error(fmt::format(
      "unknown device \"{}\"; expected auto, cpu, cuda or cuda:N", name));
  }
  if (*number >= count_gpus())
    throw input_error(fmt::format(
      "GPU {} is not available: {}; use \"auto\" to select an available device",
      *number, describe_gpus()));
  return with_deterministic_kernels(
    {c10::kCUDA, static_cast<c10::DeviceIndex>(*number)});
}

} // namespace caps
