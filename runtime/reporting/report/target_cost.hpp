#pragma once

#include "actors/observation/run_event.hpp"

#include <optional>
#include <span>

namespace caps {

/// The time and communication that a run needed to reach a target.
struct target_cost {
  /// Simulated or elapsed time of the slowest node.
  double seconds = 0;
  /// Total sent by all nodes.
  double bytes = 0;
};

/// Returns the cost at which the mean of a test metric first reached `target`,
/// interpolated linearly between evaluations but never before the first.
/// Returns `nullopt` if it was not reached.
/// @param rows all metrics of the run, in any order
std::optional<target_cost>
cost_of_target(std::span<const metrics_row> rows, double target,
               const metric_objective& objective = {});

} // namespace caps
