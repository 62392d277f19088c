#pragma once

#include "runtime/engine/planning/plan.hpp"

#include <cstdint>

namespace caps::bench {

/// Runs a plan on the virtual clock without computing gradients, to measure
/// protocol and clock overhead. Gradients still take simulated time.
/// @param events may be null
/// @throws error if the run fails
void run_events(const run_plan& plan, event_sink* events = nullptr);

/// Calls `run_events`, and returns the number of events that the nodes handle.
int64_t count_events(const run_plan& plan);

} // namespace caps::bench
