#pragma once

#include "runtime/engine/planning/plan.hpp"

// Reports if a run would minimize another loss than its protocol declares in
// `objective_traits`. For example, mixing weights that are not doubly
// stochastic make the data of some nodes count more than that of others.

namespace caps {

/// Whether all nodes give their own model the same mixing weight in a round of
/// `exchanges`; see `exchange_plan::has_equal_self_weights`. If not, peers
/// correct the bias that mixing then adds to the model's buffers.
/// @param local_steps the steps between two exchanges
bool has_equal_self_weights(const mixing_matrix& mixing,
                            const exchange_schedule& exchanges,
                            int64_t local_steps);

/// Warns if the mixing weights do not preserve the mean of the nodes, and notes
/// the causes of bias that the protocol declares.
void check_objective(const run_plan& plan, findings& found);

} // namespace caps
