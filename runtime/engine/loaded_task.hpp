#pragma once

#include "models/training/task.hpp"
#include "runtime/scenario/reader.hpp"

#include "models/data/partition.hpp"
#include <memory>

namespace caps {

/// A task with the datasets that it accepts.
struct loaded_task {
  std::shared_ptr<const task> model;
  dataset_pair data;
  /// Whether the model has float64 parameters, which overrides `model.dtype`.
  bool needs_float64 = false;
};

/// Divides `size` training samples by `data.validation` or `data.folds`.
held_out validation_split(const scenario& x, int64_t size);

/// Whether the scenario's model runs in Python workers.
bool uses_python(const scenario& x);

/// Loads the data, model and initial weights that a scenario selects. This
/// executes the code of a Python task or TorchScript file.
/// @throws input_error with the source location of an invalid key
/// @throws data_error if data is missing or corrupt
loaded_task load_task(const scenario& x, const source_map& places);

} // namespace caps
