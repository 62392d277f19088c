// Resolves a device name to the CPU or GPU on which a run computes, and turns
// on deterministic kernels for a GPU. Also tells whether autograd survives a
// fork, which it does only without such devices. That is one of the conditions
// for forking node processes instead of starting them anew.

#include "models/kernels/device/device.hpp"

#include "messages/base/errors.hpp"
#include "models/kernels/device/cuda_library.hpp"

#include <ATen/Context.h>
#include <ATen/ops/zeros.h>

#include <c10/core/impl/DeviceGuardImplInterface.h>
#include <c10/core/impl/VirtualGuardImpl.h>

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <charconv>
#include <cstdlib>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string_view>

namespace caps {

namespace {

constexpr std::string_view cuda = "cuda";

std::mutex taken_devices_mutex;
/// The slots of the executors on each device.
std::map<std::string, std::set<uint64_t>> taken_devices;
/// The GPU of the built-in models, or -1.
std::atomic<int> taken_gpu = -1;

/// Returns which of `count` devices the built-in models of this process take.
c10::DeviceIndex assigned_index(int count) {
  return static_cast<c10::DeviceIndex>(
    own_device_share().slot(0) % static_cast<uint64_t>(std::max(count, 1)));
}

/// Returns N for "cuda:N", the assigned GPU for "cuda", and else `nullopt`.
std::optional<int> gpu_number(std::string_view name) {
  if (!name.starts_with(cuda))
    return std::nullopt;
  name.remove_prefix(cuda.size());
  if (name.empty())
    return assigned_index(count_gpus());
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
  if (!cuda_problem().empty())
    return cuda_problem();
  if (count_gpus() == 0)
    return "CUDA found no GPU (check nvidia-smi and CUDA_VISIBLE_DEVICES)";
  return fmt::format("this machine has {} GPU{}", count_gpus(),
                     count_gpus() == 1 ? "" : "s");
}

/// Turns on deterministic kernels, and notes that `device` is in use.
c10::Device take_device(c10::Device device) {
  note_device(device.str());
  // cuBLAS reads this at startup and needs it for deterministic reductions.
  ::setenv("CUBLAS_WORKSPACE_CONFIG", ":4096:8", /*overwrite=*/0);
  auto& settings = at::globalContext();
  settings.setBenchmarkCuDNN(false);
  settings.setDeterministicCuDNN(true);
  // With `warn_only`, fused attention would keep its nondeterministic kernel.
  // A Python task in this process has made its own choice.
  if (!settings.deterministicAlgorithms())
    settings.setDeterministicAlgorithms(true, /*warn_only=*/false);
  settings.setDeterministicFillUninitializedMemory(false);
  if (device.is_cuda())
    taken_gpu = device.index();
  return device;
}

/// Resolves a LibTorch device name if a test tensor can be created and read
/// there.
std::optional<c10::Device> other_device(const std::string& name) {
  try {
    c10::Device device{name};
    if (!device.has_index())
      device.set_index(assigned_index(
        c10::impl::VirtualGuardImpl{device.type()}.deviceCount()));
    auto probe = at::zeros({1}, device);
    probe.item();
    return probe.device();
  } catch (const c10::Error&) {
    return std::nullopt;
  }
}

} // namespace

device_share& own_device_share() {
  static device_share share;
  return share;
}

void note_device(const std::string& name, std::optional<uint64_t> executor) {
  std::lock_guard lock{taken_devices_mutex};
  auto& executors = taken_devices[name];
  if (executor)
    executors.insert(*executor);
}

std::string describe_devices() {
  std::lock_guard lock{taken_devices_mutex};
  std::string result;
  for (const auto& [name, executors] : taken_devices) {
    result += (result.empty() ? "" : ", ") + name;
    if (auto count = executors.size(); count > 0)
      result += fmt::format(" ({} executor{})", count, count == 1 ? "" : "s");
  }
  // The indices count only the visible GPUs.
  if (const auto* visible = std::getenv("CUDA_VISIBLE_DEVICES");
      visible != nullptr && result.starts_with(cuda))
    result += fmt::format(" of CUDA_VISIBLE_DEVICES={}", visible);
  return result;
}

std::string gpu_description() {
  if (taken_gpu < 0)
    return "";
  const auto& hooks = at::detail::getCUDAHooks();
  auto toolkit = hooks.versionCUDART();
  auto cudnn = hooks.versionRuntimeCuDNN();
  return fmt::format("{}, CUDA {}.{}, cuDNN {}.{}.{}",
                     cuda_device_name(taken_gpu), toolkit / 1000,
                     toolkit / 10 % 100, cudnn / 10000, cudnn / 100 % 100,
                     cudnn % 100);
}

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
  return at::hasCUDA() ? at::detail::getCUDAHooks().deviceCount() : 0;
}

c10::Device find_device(const std::string& name) {
  if (name == "cpu" || (name == "auto" && count_gpus() == 0))
    return c10::kCPU;
  auto number = gpu_number(name == "auto" ? cuda : name);
  if (!number) {
    if (auto other = other_device(name))
      return take_device(*other);
    throw input_error(fmt::format(
      "unknown device \"{}\"; expected auto, cpu, cuda or cuda:N", name));
  }
  if (*number >= count_gpus())
    throw input_error(fmt::format(
      "GPU {} is not available: {}; use \"auto\" to select an available device",
      *number, describe_gpus()));
  return take_device({c10::kCUDA, static_cast<c10::DeviceIndex>(*number)});
}

} // namespace caps
