#pragma once

#include "models/nets/net.hpp"

#include <c10/core/ScalarType.h>

#include <cstdint>

namespace caps {

/// Size and compute cost of a model, for listings and scenario checks.
struct net_summary {
  /// Number of trainable parameters.
  int64_t parameters = 0;
  /// Number of buffer elements (BatchNorm statistics).
  int64_t buffers = 0;
  /// Size of parameters and buffers. `parameter_bytes` excludes the buffers.
  int64_t bytes = 0;
  int64_t parameter_bytes = 0;
  /// Per sample, in the forward pass.
  int64_t multiply_adds = 0;
};

/// Summarizes `x` for parameters of type `dtype`.
net_summary summarize(const net& x, at::ScalarType dtype);

} // namespace caps
