#pragma once

#include "runtime/engine/planning/plan.hpp"

namespace caps {

/// Sets `plan.result`: which models are the result of the run, and on which
/// samples they are scored. Warns of personal models that lack samples.
/// @pre the data is partitioned and the servers are planned
void plan_result(run_plan& plan);

} // namespace caps
