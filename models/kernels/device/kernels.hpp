#pragma once

#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace caps {

/// A compiled kernel, loaded on one device.
class kernel {
public:
  virtual ~kernel() = default;

  /// Launches `blocks` blocks of `kernel_threads` threads asynchronously on the
  /// current stream.
  /// @param arguments pointers to the kernel's arguments, in order
  virtual void launch(int64_t blocks, void** arguments) const = 0;
};

/// Compiles kernels at run time for one device type.
class kernel_compiler {
public:
  virtual ~kernel_compiler() = default;

  /// Compiles source that defines `compute` (see `kernel_source`).
  /// @param real "float" or "double"
  /// @throws error with the compiler's log
  virtual std::unique_ptr<kernel> make(c10::Device device, const char* real,
                                       const std::string& source) const
    = 0;
};

/// Registers the compiler for a device type. Without one, rules run as tensor
/// operations. Must not be called while such devices are in use.
void set_kernel_compiler(c10::DeviceType type,
                         std::unique_ptr<kernel_compiler> maker);

/// Returns the compiler for a device type, or null.
const kernel_compiler* kernel_compiler_for(c10::DeviceType type) noexcept;

/// Compiles a kernel with `real` as float or double.
/// @pre the device type has a compiler
std::unique_ptr<const kernel> make_kernel(c10::Device device,
                                          c10::ScalarType real,
                                          const std::string& source);

/// A handwritten CUDA function `compute`, compiled on first use per device with
/// the same definitions as `kernel_source`. Must live until the process exits,
/// because kernels are never unloaded. Thread-safe.
class jit_kernel {
public:
  explicit jit_kernel(std::string source) : source_(std::move(source)) {}

  /// Returns the kernel compiled for `device`.
  /// @param real dtype of `real` in the source
  /// @pre the device type has a compiler
  const kernel& on(c10::Device device, c10::ScalarType real = c10::kFloat);

private:
  std::string source_;
  std::mutex mutex_;
  std::map<std::pair<c10::DeviceIndex, c10::ScalarType>,
           std::unique_ptr<const kernel>>
    made_;
};

/// Returns the NVRTC compiler, or null in a build without CUDA.
std::unique_ptr<kernel_compiler> make_cuda_kernels();

} // namespace caps
