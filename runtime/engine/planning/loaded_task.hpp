#pragma once

#include "models/training/task.hpp"
#include "runtime/scenario/reader.hpp"

// Loads the task of a scenario: a built-in model and dataset, or a Python task.

namespace caps {

/// Loads the data, model and initial weights that a scenario selects. This
/// executes the code of a Python task.
/// @throws input_error with the source location of an invalid key
/// @throws data_error if data is missing or corrupt
loaded_task load_task(const scenario& scenario, const source_map& locations);

} // namespace caps
