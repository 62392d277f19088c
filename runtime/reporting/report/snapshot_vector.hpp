#pragma once

#include "runtime/recording/format/recording_file.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace caps {

/// Reads a parameter or buffer snapshot as a 1-D CPU tensor of the recorded
/// dtype, for the final models of a report and the trajectories of a loss
/// landscape.
/// @param id the row of the recording's `snapshot` table
/// @throws data_error if the snapshot is corrupt
at::Tensor read_vector(recording_file& file, int64_t id);

} // namespace caps
