#pragma once

#include "messages/base/options.hpp"

#include <ATen/core/Tensor.h>

#include <string>

namespace caps {

/// Rounds a float or double host vector to the nearest float16 (11 significant
/// bits). Returns `x` unchanged if a value overflows the float16 range (65504).
at::Tensor to_half(const at::Tensor& x);

/// Wire precision of compressed values: full or float16. Error feedback treats
/// the rounding error like any other compression error.
class value_format {
public:
  /// Option: precision.
  void describe(option_visitor& visitor);

  bool rounds() const noexcept { return name_ == "half"; }

  /// Converts a host tensor to the wire precision.
  at::Tensor encode(const at::Tensor& x) const;

private:
  std::string name_ = "full";
};

} // namespace caps
