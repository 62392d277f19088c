#pragma once

#include "runtime/scenario/scenario.hpp"

namespace caps {

/// What all nodes of a run start from: `training.start`, or what the net brings
/// along. Undefined where that is drawn. Throws `input_error` or `data_error`
/// for a file that is not of this net, or cannot be read.
start_values start_of(const scenario& x, const net& model);

/// The preprocessing saved with `training.start`; null if there is none.
std::shared_ptr<const preprocessing> start_preprocessing(const scenario& x);

} // namespace caps
