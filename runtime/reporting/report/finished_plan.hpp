#pragma once

#include "runtime/engine/plan.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/reporting/report/finished_run.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace caps {

/// Rebuilds the plan of a finished run from its scenario, always on the CPU.
/// @param recording the run's recording; may be null
/// @param setup receives progress; may be null
/// @throws error if the dataset is missing, a plugin is not trusted, or the
///   node count differs from the recording
run_plan plan_of_finished(const finished_run& run, recording_file* recording,
                          const components& known,
                          const plugin_consent& may_load, setup_phase* setup);

} // namespace caps
