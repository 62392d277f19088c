#pragma once

#include "runtime/engine/planning/data_metadata.hpp"

// Stores with a run's weights how its dataset was split, and those of the runs
// that it continues, so that a later run is not tested on their training
// samples.

namespace caps {

/// Adds the entries that describe these splits.
/// @param metadata the result of `data_metadata`
void add_split_metadata(file_metadata& metadata, const run_plan& plan);

/// Throws `input_error` if `model.init_from` was trained on another split of
/// the same files, or on those before they changed, and thus on test samples of
/// `data`.
/// @param source what `data` was read from
void check_split_of_weights(const scenario& scenario, const data_source& source,
                            const dataset_pair& data);

/// Whether `model.init_from` was trained on a task that was built with another
/// seed.
bool continues_other_seed(const scenario& scenario);

/// Throws `input_error` if such a task had as many samples as `data`, but other
/// test samples.
void check_task_split_of_weights(const scenario& scenario,
                                 const dataset_pair& data);

} // namespace caps
