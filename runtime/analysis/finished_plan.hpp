#pragma once

#include "runtime/analysis/finished_run.hpp"
#include "runtime/components/components.hpp"
#include "runtime/process/setup_phase.hpp"
#include "runtime/recording/recorded_plan.hpp"
#include "runtime/run/plan.hpp"
#include "runtime/run_file/recording_file.hpp"

namespace caps {

/// Makes the plan of a run again from its scenario, on the CPU whatever it was
/// computed on. Throws `error` where that cannot be: the data is missing, a
/// plug-in may not be loaded, or the scenario makes other nodes than recorded.
///
/// @param recording of the run; null for none
/// @param setup told what it is at; may be null
run_plan plan_of_finished(const finished_run& run, recording_file* recording,
                          const components& known,
                          const plugin_consent& may_load, setup_phase* setup);

} // namespace caps
