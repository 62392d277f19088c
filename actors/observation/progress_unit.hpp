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
  /// Server updates of a federated protocol.
  round,
  /// Periods of a time in `evaluation.every`. Only evaluations have this unit;
  /// see `training_config::report_unit`.
  interval,
};

/// Returns "epoch", "step", "round" or "interval".
constexpr const char* unit_name(progress_unit unit) {
  return unit == progress_unit::epoch   ? "epoch"
         : unit == progress_unit::step  ? "step"
         : unit == progress_unit::round ? "round"
                                        : "interval";
}

/// Returns "epochs", "steps", "rounds" or "intervals".
constexpr const char* unit_plural(progress_unit unit) {
  return unit == progress_unit::epoch   ? "epochs"
         : unit == progress_unit::step  ? "steps"
         : unit == progress_unit::round ? "rounds"
                                        : "intervals";
}

/// Returns the CSV column and JSON key for positions. "step" is already used
/// for a node's own update count.
constexpr const char* position_key(progress_unit unit) {
  return unit == progress_unit::step ? "global_step" : unit_name(unit);
}

} // namespace caps
