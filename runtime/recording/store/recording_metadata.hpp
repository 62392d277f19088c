#pragma once

#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/store/recording_writer.hpp"

namespace caps {

/// Builds the initial `meta` and `node` rows for a recording of `plan`.
recording_metadata recording_metadata_of(const run_plan& plan);

} // namespace caps
