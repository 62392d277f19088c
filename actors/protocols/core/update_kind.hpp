#pragma once

#include <cstdint>

namespace caps {

/// What an update means. A compressor such as `caps` needs that to tell whether
/// an element changes the weights.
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
