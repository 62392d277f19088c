#pragma once

#include "actors/compute/compute_model.hpp"
#include "runtime/recording/replay/run_timings.hpp"

#include <map>

namespace caps {

/// The step times of a recorded run, as `calibrate` writes them to [compute].
struct compute_fit {
  /// For all nodes that are not in `nodes`.
  compute_model shared;
  /// The nodes that are significantly faster or slower than the median node.
  std::map<node_id, compute_model> nodes;
};

/// Fits `step_time` and `step_time_std`, which then include the run's injected
/// `delay` and `slowdown`. Skips each node's first step, which warms up caches.
/// @param batches mini-batches per gradient
/// @param per_node whether single nodes may get their own values
/// @throws input_error if the run computed no gradient
compute_fit fit_compute(const run_timings& measured, int64_t batches,
                        bool per_node);

} // namespace caps
