#pragma once

#include "messages/base/options.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <string>
#include <utility>

namespace caps {

/// Rounds a float or double host vector to the nearest float16 (11 significant
/// bits). Returns `values` unchanged if a value overflows the float16 range
/// (65504).
at::Tensor to_half(const at::Tensor& values);

/// Precision in which values are transmitted.
enum class wire_precision : uint8_t {
  /// The vector's own dtype, without rounding.
  exact,
  /// float16.
  half,
  bfloat16,
};

/// A compressor's option that selects a `wire_precision`. Error feedback treats
/// the rounding error like any other compression error.
class value_format {
public:
  value_format() = default;

  /// @param name the option's default
  explicit value_format(std::string name) : name_(std::move(name)) {}

  /// Option: precision.
  void describe(option_visitor& visitor);

  wire_precision precision() const noexcept;

  /// Converts a host tensor to the wire precision.
  at::Tensor encode(const at::Tensor& values) const;

private:
  std::string name_ = "full";
};

} // namespace caps
