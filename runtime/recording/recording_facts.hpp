#pragma once

#include "runtime/recording/recording_writer.hpp"
#include "runtime/run/plan.hpp"

namespace caps {

/// Builds the initial `meta` and `node` rows for a recording of `plan`.
recording_metadata recording_metadata_of(run_plan& plan);

} // namespace caps
