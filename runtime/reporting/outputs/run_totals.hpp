#pragma once

#include "runtime/engine/planning/run_facts.hpp"

#include <span>

namespace caps {

/// The quantities of a run that grow with its length, summed over its nodes.
struct run_totals {
  /// Simulated or elapsed time until the last node has finished.
  double seconds = 0;
  /// In forward and backward passes.
  double compute_seconds = 0;
  double steps = 0;
  double tokens = 0;
  double bytes = 0;
  double messages = 0;
  double bytes_between_sites = 0;
};

/// The totals of a long run, as estimated from short runs. This extrapolates
/// only the run's length, not the size of its model.
struct extrapolated_totals {
  run_totals totals;
  /// The time if the rest of the run had the pace of the fastest, or of the
  /// slowest, interval between two of the short runs.
  double seconds_min = 0;
  double seconds_max = 0;
};

/// Estimates the totals of a full-length run from short runs. Extends the
/// straight line through the shortest and the longest of them, so that the
/// fixed costs of starting and ending count only once.
/// @param runs one for each of `plan.lengths`
extrapolated_totals extrapolate(const extrapolation_plan& plan,
                                std::span<const run_totals> runs);

} // namespace caps
