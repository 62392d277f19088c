#pragma once

#include "runtime/engine/planning/plan.hpp"

// Compares a run with its protocol's `objective_traits`.

namespace caps {

/// Whether all shards are random samples of one dataset. The weights of the
/// nodes then hardly change the minimizer.
bool has_iid_shards(const run_plan& plan);

/// Derives `exchange_plan::has_equal_self_weights`, once membership is planned.
bool has_equal_self_weights(const run_plan& plan);

/// Warns if the graph, the speeds of the nodes or an option make the parameters
/// or the averaged buffers miss the declared objective. Needs the compute
/// models.
void warn_of_biased_objective(run_plan& plan);

} // namespace caps
