#pragma once

#include <cstdint>

namespace caps {

/// What a vector that a node sends means. The `caps` compressor skips elements
/// that are too small to change the weights, and needs the meaning to tell
/// which those are.
enum class update_kind : uint8_t {
  /// A gradient at the sender's weights, for the scenario's optimizer.
  gradient,
  /// The sender's weights before its local steps, minus its current weights.
  pseudo_gradient,
  /// Anything else. That includes the input of a robust aggregation rule, which
  /// would reject an element that only a few nodes send.
  other,
};

} // namespace caps
