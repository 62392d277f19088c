#pragma once

#include "runtime/cluster/control/process_group.hpp"
#include "runtime/engine/run.hpp"

#include <functional>
#include <optional>

namespace caps {

/// Runs the head of a multi-process run, which hosts the coordinator and
/// evaluator and monitors the worker processes. If a worker exits or times out,
/// the run fails with an error that names it, unless membership is elastic.
/// Workers exit when they lose the head.
/// @param gather starts and connects the processes; called once
run_end run_head(run_plan& plan, const run_settings& settings,
                 run_observer& observer,
                 const std::function<process_group()>& gather);

/// Returns `launch_spec::resume_time` for the workers of a run.
std::optional<int64_t> resume_time_of(const run_settings& settings);

} // namespace caps
