#pragma once

#include "runtime/recording/debugger/diagnosis/diagnosis.hpp"

namespace caps {

/// The main part of `diagnose`. Adds the first abnormal gradient or change of
/// the weights in a recorded run to `result`. It names a cause only if a fork,
/// which simulates the run again without that suspect, confirms it.
void add_training_causes(recording_file& file, const diagnosis_options& options,
                         diagnosis& result);

} // namespace caps
