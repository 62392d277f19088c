#pragma once

#include "runtime/scenario/scenario.hpp"

namespace caps {

/// Loads the initial weights from the scenario's initial checkpoint, or else
/// from the model. Returns undefined tensors for random initialization.
/// @throws input_error if the file is missing or does not match the model
/// @throws data_error if it is corrupt
preset_weights load_initial_weights(const scenario& x, const net& model);

/// The preprocessing saved with `model.init_from`; null if there is none.
std::shared_ptr<const preprocessing> start_preprocessing(const scenario& x);

} // namespace caps
