#pragma once

#include "runtime/cluster/control/process_group.hpp"
#include "runtime/cluster/failover/chronicle.hpp"
#include "runtime/engine/run.hpp"

#include <functional>
#include <memory>

namespace caps {

/// Runs the head of a multi-process run, which hosts the coordinator and
/// evaluator and monitors the worker processes. If a worker exits or times out,
/// the run fails with an error that names it, unless membership is elastic.
/// Without failover, workers exit when they lose the head.
/// @param gather starts and connects the processes; called once
/// @param before after failover, the log replicated from the previous head,
///   whose workers are already running
run_end run_head(run_plan& plan, const run_settings& settings,
                 run_observer& observer,
                 const std::function<process_group()>& gather,
                 std::unique_ptr<chronicle> before = nullptr);

} // namespace caps
