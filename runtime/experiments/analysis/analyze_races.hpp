#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <filesystem>
#include <string>

namespace caps {

/// The options of `caps_runtime race`, which shows whether the order in which
/// a node received its events affected the training.
struct race_options : common_options {
  std::filesystem::path recording;
  int64_t node = 0;
  /// The last point of the recording to examine: "end", an event number, a time
  /// such as "1.5s", "step N", "round N" or "epoch N".
  std::string at = "end";
  /// How many of the node's events up to `at` to examine.
  int64_t window = 50;
  /// Number of races to simulate in the opposite order.
  int64_t simulations = 3;
  /// Gradient steps per simulation.
  int64_t gradients = 20;
};

/// Prints the pairs of events that a node could have received in the opposite
/// order, and the effect of reordering them.
/// @throws input_error for an unknown node or event, or an event after a
///   membership change
exit_code analyze_races(const race_options& options,
                        const components& registry);

} // namespace caps
