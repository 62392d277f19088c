// The head: the process that coordinates a run with several processes.

#pragma once

#include "runtime/cluster/control/process_group.hpp"
#include "runtime/engine/execution/run.hpp"

namespace caps {

/// Checks that resource limits allow the threads of a head.
/// @throws error if they do not
void ensure_head_threads(const run_settings& settings);

/// Runs the head of a multi-process run, which hosts the coordinator and
/// evaluator and monitors the node processes. If a node process exits or times
/// out, the run fails with an error that names it, unless membership is
/// elastic. Node processes exit when they lose the head.
/// @param group a group whose hosts have been added, and that has not started
run_end run_head(const run_plan& plan, const run_settings& settings,
                 const run_services& services, process_group& group,
                 const placement& placement);

} // namespace caps
