#include "models/kernels/device/kernels.hpp"
#include "models/kernels/device/shared_memory.hpp"

namespace caps {

std::unique_ptr<kernel_compiler> make_cuda_kernels() {
  return nullptr;
}

std::unique_ptr<memory_sharing> make_cuda_sharing() {
  return nullptr;
}

} // namespace caps
