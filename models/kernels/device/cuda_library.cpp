// Loads libtorch_cuda.so on machines that have NVIDIA's driver.

#include "models/kernels/device/cuda_library.hpp"

#include <ATen/Version.h>

#include <fmt/format.h>

#include <array>
#include <filesystem>

#include <dlfcn.h>

namespace caps {

namespace {

/// The handle of NVIDIA's driver, or null.
void* cuda_driver() {
  static void* const handle = ::dlopen("libcuda.so.1", RTLD_LAZY);
  return handle;
}

std::string load_cuda_library() {
  Dl_info loaded{};
  ::dladdr(reinterpret_cast<void*>(&at::get_cpu_capability), &loaded);
  auto file = std::filesystem::path{loaded.dli_fname}.replace_filename(
    "libtorch_cuda.so");
  if (std::error_code unknown; !std::filesystem::exists(file, unknown))
    return fmt::format("the PyTorch in {} has no CUDA; build against one that "
                       "has (see runtime/docs/concepts/gpus.md)",
                       file.parent_path().string());
  if (cuda_driver() == nullptr)
    return "this machine has no NVIDIA driver";
  return ::dlopen(file.c_str(), RTLD_LAZY) == nullptr ? ::dlerror() : "";
}

// LibTorch looks for CUDA only once, and even operators for the CPU make it
// look. So the library has to be there before `main`.
// NOLINTNEXTLINE(bugprone-throwing-static-initialization)
const std::string problem_of_loading_cuda = load_cuda_library();

} // namespace

const std::string& cuda_problem() {
  return problem_of_loading_cuda;
}

std::string cuda_device_name(int index) {
  auto get_name = reinterpret_cast<int (*)(char*, int, int)>(
    ::dlsym(cuda_driver(), "cuDeviceGetName"));
  std::array<char, 256> name{};
  get_name(name.data(), name.size(), index);
  return name.data();
}

} // namespace caps
