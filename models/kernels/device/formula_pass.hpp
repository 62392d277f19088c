#pragma once

#include "models/kernels/device/formula.hpp"
#include "models/kernels/vector_loop.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <span>
#include <vector>

namespace caps {

/// Whether `like` is a float or double tensor on a device with kernel support.
bool runs_formulas(const at::Tensor& like) noexcept;

/// Runs a traced rule as a device kernel over `range`. All tensors must be 1-D,
/// contiguous and of equal length, dtype and device. The first use of a rule on
/// a device compiles it, which takes about 0.1 s.
/// @param count int64 device counter for the rule's predicate; null if it has
///   none
void run_formula(const formula& rule, element_range range,
                 std::span<const at::Tensor* const> outs,
                 std::span<const at::Tensor* const> ins,
                 const at::Tensor* count = nullptr);

/// Zero-initialized counters on a device.
class element_counts {
public:
  element_counts(size_t size, c10::Device device);

  /// Counter k, for `run_formula`.
  at::Tensor of(size_t k) const;

  /// Synchronizes with the device and returns all counters.
  std::vector<int64_t> read() const;

private:
  at::Tensor counts_;
};

} // namespace caps
