#pragma once

#include <c10/core/Device.h>

#include <array>
#include <cstddef>
#include <memory>
#include <utility>

namespace caps {

/// A table with one optional `T` per device type.
template <class T>
class by_device_type {
public:
  explicit by_device_type(std::unique_ptr<T> for_cuda) {
    (*this)[c10::DeviceType::CUDA] = std::move(for_cuda);
  }

  std::unique_ptr<T>& operator[](c10::DeviceType x) noexcept {
    return all_[static_cast<size_t>(x)];
  }

private:
  std::array<std::unique_ptr<T>,
             static_cast<size_t>(
               c10::DeviceType::COMPILE_TIME_MAX_DEVICE_TYPES)>
    all_;
};

} // namespace caps
