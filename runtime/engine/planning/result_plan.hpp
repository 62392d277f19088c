#pragma once

#include "runtime/engine/planning/plan.hpp"

namespace caps {

/// Sets `plan.result`: which models are the result of the run (the peers', the
/// server's, or personal ones, which are meant to differ between nodes), and on
/// which validation and test samples they are scored. Evaluation and the
/// outputs follow this choice. Warns of personal models that lack samples.
/// @pre the data is partitioned and the servers are planned
void plan_result(run_plan& plan);

} // namespace caps
