#pragma once

#include <cstdint>

namespace caps {

/// The unit in which a run measures its progress. The *position* of a report or
/// snapshot is a count of this unit, and is comparable between nodes.
enum class progress_unit : uint8_t {
  /// Passes over the largest shard.
  epoch,
  /// Optimizer steps per training node. A server that applies the gradients of
  /// N workers separately makes N updates per step.
  step,
};

/// Returns "epoch" or "step".
constexpr const char* unit_name(progress_unit unit) {
  return unit == progress_unit::epoch ? "epoch" : "step";
}

/// Returns "epochs" or "steps".
constexpr const char* unit_plural(progress_unit unit) {
  return unit == progress_unit::epoch ? "epochs" : "steps";
}

/// Returns the CSV column and JSON key for positions. "step" is already used
/// for a node's own update count.
constexpr const char* position_key(progress_unit unit) {
  return unit == progress_unit::epoch ? "epoch" : "global_step";
}

} // namespace caps
