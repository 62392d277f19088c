#pragma once

#include "runtime/engine/planning/plan.hpp"

// Plans `evaluation.per_client`, which scores the result on each client's own
// test samples.

namespace caps {

/// Sets `plan.client_tests` if the scenario asks for per-client evaluation.
/// With `evaluation.client_holdout`, moves these samples out of the nodes'
/// shards.
/// @throws input_error if no client would have test samples
void plan_client_test_sets(run_plan& plan, const source_map& locations);

/// Loads the nodes' own data files into this process, if per-client evaluation
/// reads held-out samples from them.
/// @throws error if one of these files is on another host
void load_client_test_sets(const run_plan& plan);

} // namespace caps
