// Simulates a run again only to measure its duration, for the time savings in a
// report and for calibration.

#pragma once

#include "runtime/engine/execution/run.hpp"
#include "runtime/reporting/outputs/run_totals.hpp"

namespace caps {

/// Returns a plan that takes the same simulated time as `plan`, but is cheap to
/// simulate. It evaluates as little as possible, never stops early, and
/// computes gradients only if they affect the timing.
/// @pre `plan.facts.has_model`
run_plan for_timing(run_plan plan);

/// Simulates a run without outputs.
/// @param length in steps, or in rounds if the run is federated
/// @param settings supplies the threads and the requests to stop
/// @throws error if the run fails or is stopped
run_totals time_run(run_plan plan, int64_t length,
                    const run_settings& settings);

} // namespace caps
