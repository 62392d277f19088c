#pragma once

#include "runtime/engine/planning/plan.hpp"

// Plans `evaluation.per_client`, which scores the result on each client's own
// test samples.

namespace caps {

/// Returns each client's test samples; none without `evaluation.per_client`.
/// With `evaluation.client_holdout`, moves these samples out of `node_shards`.
/// @throws input_error if no client would have test samples
client_test_sets take_client_test_sets(const scenario& scenario,
                                       const task_plan& task,
                                       shards& node_shards,
                                       const source_map& locations);

/// Loads the nodes' own data files into this process, if the evaluation reads
/// held-out test or validation samples from them.
/// @throws error if one of these files is on another host
void load_held_out_samples(const run_plan& plan);

} // namespace caps
