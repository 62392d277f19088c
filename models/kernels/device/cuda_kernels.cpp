// Compiles kernels at run time with NVRTC. They run on the thread's current
// LibTorch stream, so they are ordered with its tensor operations.

#include "messages/base/errors.hpp"
#include "models/kernels/device/kernel_source.hpp"
#include "models/kernels/device/kernels.hpp"

#include <ATen/cuda/CUDAContext.h>
#include <c10/cuda/CUDAException.h>
#include <c10/cuda/CUDAGuard.h>

#include <cuda.h>
#include <dlfcn.h>
#include <nvrtc.h>

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace caps {

namespace {

/// Backend definitions that `kernel_source` requires.
constexpr auto cuda_preamble = R"(
typedef {} real;
typedef long long int64;
typedef unsigned long long uint64;

static __device__ real square_root(real x) {{ return sqrt(x); }}
static __device__ real nearest_integer(real x) {{ return rint(x); }}

static __device__ void add_to_count(uint64* count, unsigned counted) {{
  for (int lanes = 16; lanes > 0; lanes /= 2)
    counted += __shfl_down_sync(0xffffffffu, counted, lanes);
  if (threadIdx.x % 32 == 0 && counted != 0) atomicAdd(count, uint64(counted));
}}
)";

/// A `dlsym` result that converts to any function pointer type.
class library_function {
public:
  library_function(void* library, const char* name)
    : address_(library == nullptr ? nullptr : ::dlsym(library, name)) {
    if (address_ == nullptr)
      throw error(
        fmt::format("cannot find {} in the CUDA driver (libcuda.so.1)", name));
  }

  template <class F>
  operator F*() const { // NOLINT(google-explicit-constructor)
    return reinterpret_cast<F*>(address_);
  }

private:
  void* address_;
};

/// CUDA driver functions, loaded dynamically because build machines may lack
/// the driver.
struct driver {
  void* library = ::dlopen("libcuda.so.1", RTLD_NOW);
  decltype(::cuGetErrorString)* text_of
    = library_function{library, "cuGetErrorString"};
  decltype(::cuCtxGetCurrent)* context_of
    = library_function{library, "cuCtxGetCurrent"};
  decltype(::cuModuleLoadData)* load
    = library_function{library, "cuModuleLoadData"};
  decltype(::cuModuleGetFunction)* find
    = library_function{library, "cuModuleGetFunction"};
  decltype(::cuLaunchKernel)* launch
    = library_function{library, "cuLaunchKernel"};

  static const driver& instance() {
    static const driver result;
    return result;
  }

  /// Throws `error` with the driver's message on failure.
  void check(CUresult x) const {
    if (x == CUDA_SUCCESS)
      return;
    const char* words = nullptr;
    text_of(x, &words);
    throw error(fmt::format("CUDA driver error in an update kernel: {}",
                            words == nullptr ? "unknown error" : words));
  }
};

class cuda_kernel final : public kernel {
public:
  cuda_kernel(c10::Device device, const std::string& program)
    : device_(device) {
    c10::cuda::CUDAGuard here{device_};
    enter();
    const auto& gpu = driver::instance();
    gpu.check(gpu.load(&module_, program.c_str()));
    gpu.check(gpu.find(&function_, module_, "compute"));
  }

  void launch(int64_t blocks, void** arguments) const override {
    c10::cuda::CUDAGuard here{device_};
    enter();
    const auto& gpu = driver::instance();
    gpu.check(gpu.launch(
      function_, static_cast<unsigned>(blocks), 1, 1, kernel_threads, 1, 1, 0,
      c10::cuda::getCurrentCUDAStream(device_.index()), arguments, nullptr));
  }

private:
  /// Initializes this thread's CUDA context if necessary.
  static void enter() {
    CUcontext context = nullptr;
    const auto& gpu = driver::instance();
    gpu.check(gpu.context_of(&context));
    if (context == nullptr)
      C10_CUDA_CHECK(cudaFree(nullptr));
  }

  c10::Device device_;
  CUmodule module_ = nullptr;
  CUfunction function_ = nullptr;
};

void check(nvrtcResult x) {
  if (x != NVRTC_SUCCESS)
    throw error(fmt::format("CUDA cannot compile update rules: {}",
                            ::nvrtcGetErrorString(x)));
}

/// Owns an NVRTC program.
class compilation {
public:
  explicit compilation(const std::string& source) {
    check(::nvrtcCreateProgram(&program_, source.c_str(), "update_rule.cu", 0,
                               nullptr, nullptr));
  }

  ~compilation() { ::nvrtcDestroyProgram(&program_); }

  compilation(const compilation&) = delete;
  compilation& operator=(const compilation&) = delete;

  /// Compiles the program to PTX.
  std::string run(const std::string& architecture) {
    // Disable fused multiply-add to match the CPU's rounding.
    std::array options{architecture.c_str(), "--fmad=false", "--std=c++17"};
    auto problem = ::nvrtcCompileProgram(
      program_, static_cast<int>(options.size()), options.data());
    if (problem != NVRTC_SUCCESS)
      throw error(fmt::format("CUDA cannot compile an update rule: {}", log()));
    size_t size = 0;
    check(::nvrtcGetPTXSize(program_, &size));
    std::string result(size, '\0');
    check(::nvrtcGetPTX(program_, result.data()));
    return result;
  }

private:
  std::string log() const {
    size_t size = 0;
    check(::nvrtcGetProgramLogSize(program_, &size));
    std::string result(size, '\0');
    check(::nvrtcGetProgramLog(program_, result.data()));
    return result;
  }

  nvrtcProgram program_ = nullptr;
};

class cuda_kernel_compiler final : public kernel_compiler {
public:
  std::unique_ptr<kernel> make(c10::Device device, const char* real,
                               const std::string& source) const override {
    const auto* gpu = at::cuda::getDeviceProperties(device.index());
    // Cap at compute_80: newer features are unused, and older toolkits reject
    // newer targets.
    auto version = std::min(gpu->major * 10 + gpu->minor, 80);
    compilation program{fmt::format(cuda_preamble, real) + source};
    return std::make_unique<cuda_kernel>(
      device,
      program.run(fmt::format("--gpu-architecture=compute_{}", version)));
  }
};

} // namespace

std::unique_ptr<kernel_compiler> make_cuda_kernels() {
  return std::make_unique<cuda_kernel_compiler>();
}

} // namespace caps
