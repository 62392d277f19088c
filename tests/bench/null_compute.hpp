#pragma once

#include "runtime/engine/planning/plan.hpp"

#include <cstdint>

namespace caps::bench {

/// Runs a plan on the virtual clock without computing gradients, to measure
/// protocol and clock overhead. Gradients still take simulated time.
/// @param events may be null
/// @returns the number of messages and timers handled
/// @throws error if the run fails
int64_t run_events(const run_plan& plan, event_sink* events = nullptr);

} // namespace caps::bench
