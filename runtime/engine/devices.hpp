#pragma once

#include "runtime/engine/plan.hpp"

namespace caps {

/// Throws `input_error` if the parameters and gradients of all CPU nodes exceed
/// the memory limit. This lower bound needs no topology, and also protects
/// commands that plan a run without estimating it, such as `replay`.
void check_memory_limit(const run_plan& plan, const source_map& locations);

/// Assigns each node its compute device.
/// @throws input_error if a device is unavailable
void assign_devices(run_plan& plan, const source_map& locations);

} // namespace caps
