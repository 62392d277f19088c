#include "models/kernels/device/kernels.hpp"

#include "models/kernels/device/by_device_type.hpp"

namespace caps {

namespace {

by_device_type<kernel_compiler>& kernel_compilers() noexcept {
  static by_device_type<kernel_compiler> result{make_cuda_kernels()};
  return result;
}

} // namespace

void set_kernel_compiler(c10::DeviceType type,
                         std::unique_ptr<kernel_compiler> maker) {
  kernel_compilers()[type] = std::move(maker);
}

const kernel_compiler* kernel_compiler_for(c10::DeviceType type) noexcept {
  return kernel_compilers()[type].get();
}

std::unique_ptr<const kernel> make_kernel(c10::Device device,
                                          c10::ScalarType real,
                                          const std::string& source) {
  return kernel_compiler_for(device.type())
    ->make(device, real == c10::kDouble ? "double" : "float", source);
}

const kernel& jit_kernel::on(c10::Device device, c10::ScalarType real) {
  std::lock_guard guard{mutex_};
  auto& result = made_[{device.index(), real}];
  if (!result)
    result = make_kernel(device, real, source_);
  return *result;
}

} // namespace caps
