#pragma once

#include "runtime/engine/planning/plan.hpp"

namespace caps {

/// Resolves the device that `key` names. A stored run of a GPU also opens on a
/// machine without one, and computes on the CPU there.
c10::Device plan_device(const std::string& key, const std::string& name,
                        const source_map& locations);

/// Moves the nodes' vectors to the GPU of a Python task, unless `model.device`
/// places them or they do not fit. Resolves that key, so that a replay places
/// them alike.
void follow_task_device(run_plan& plan, const source_map& locations);

/// Returns how many threads run the jobs of a process. A thread waits while its
/// job is in a lane of the task's GPU, so lanes need more than `threads`.
size_t job_threads(const run_plan& plan, size_t threads);

} // namespace caps
