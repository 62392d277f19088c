#pragma once

#include "runtime/recording/format/recording_file.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace caps {

/// Reads a parameter or buffer snapshot as a 1-D CPU tensor of the recorded
/// dtype.
/// @throws data_error if the snapshot is corrupt
at::Tensor read_vector(recording_file& file, int64_t id);

} // namespace caps
