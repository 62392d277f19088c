#pragma once

#include "runtime/recording/debugger/diagnosis/diagnosis.hpp"

namespace caps {

/// Adds the causes of abnormal losses and gradients to `result`: corrupt data,
/// Byzantine nodes, staleness or the learning rate.
void add_training_causes(recording_file& file, const diagnosis_options& options,
                         diagnosis& result);

} // namespace caps
