#pragma once

#include "runtime/recording/debugger/diagnosis/diagnosis.hpp"

namespace caps {

/// Adds the first abnormal gradient or change of the weights to `result`, with
/// its cause if a fork confirms one.
void add_training_causes(recording_file& file, const diagnosis_options& options,
                         diagnosis& result);

} // namespace caps
