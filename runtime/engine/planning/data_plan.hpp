// The first steps of planning: load the task, and divide its samples among the
// nodes.

#pragma once

#include "runtime/engine/planning/plan.hpp"

namespace caps {

/// Loads the model and the data, and resolves the keys of [privacy], which
/// the task may supply. For a launched program, resolves its keys instead.
/// @throws input_error with the source location of an invalid key
/// @throws data_error if data is missing or corrupt
task_plan plan_task(loaded_scenario& loaded);

/// Partitions the training samples, and holds out the validation samples and
/// each client's test samples.
/// @throws input_error with the source location of an invalid key
data_plan plan_data(const scenario& scenario, task_plan task,
                    const source_map& locations);

} // namespace caps
