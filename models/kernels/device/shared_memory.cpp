#include "models/kernels/device/shared_memory.hpp"

#include "models/kernels/device/by_device_type.hpp"

#include <utility>

namespace caps {

namespace {

by_device_type<memory_sharing>& all_sharing() noexcept {
  static by_device_type<memory_sharing> result{make_cuda_sharing()};
  return result;
}

} // namespace

void set_memory_sharing(c10::DeviceType type,
                        std::unique_ptr<memory_sharing> how) {
  all_sharing()[type] = std::move(how);
}

const memory_sharing* sharing_of(c10::DeviceType type) noexcept {
  return all_sharing()[type].get();
}

} // namespace caps
