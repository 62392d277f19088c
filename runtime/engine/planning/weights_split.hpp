#pragma once

#include "runtime/engine/planning/data_metadata.hpp"

// Stores with a run's weights how its dataset's files were split, so that a run
// that continues from them is not tested on their training samples.

namespace caps {

/// The entries of a weights file that describe the scenario's test split.
file_metadata split_metadata(const scenario& scenario);

/// Throws `input_error` if `model.init_from` was trained on another split of
/// the same files, or on those before they changed, and thus on test samples of
/// `data`.
/// @param source what `data` was read from
void check_split_of_weights(const scenario& scenario, data_source source,
                            const dataset_pair& data);

} // namespace caps
