#pragma once

#include "models/tensor/parameter_layout.hpp"

#include <cstdint>

namespace caps {

/// A large model whose time and traffic a run predicts without allocating it.
/// The run trains a small proxy model, but simulates the message sizes and step
/// times of this target.
struct target_model {
  parameter_layout layout;
  /// False if `layout` was made up from a parameter count. Planning then
  /// refuses compressors whose message sizes depend on the tensors' shapes.
  bool has_shapes = false;
  /// Bytes per parameter in messages.
  int64_t element_bytes = 4;
  /// Tokens of one node in one optimizer step; 0 if unknown.
  int64_t tokens_per_step = 0;
};

} // namespace caps
