#pragma once

#include "runtime/cluster/control/fork_server.hpp"
#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/engine/execution/run.hpp"

#include <filesystem>

// Entry points for the roles in a multi-process run: the head, which
// coordinates the run, and a node process, which hosts nodes. `run_scenario`
// selects the role.

namespace caps {

class process_group;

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

/// Ensures that the descriptor limit suffices for launching `processes`
/// processes and writing the results.
/// @throws error if the limit is too low
void ensure_files_for_launch(size_t processes);

/// Runs a plan on `settings.processes` local node processes, with this
/// process as the head (`--processes`).
/// @param scenario_file the resolved scenario, loaded by node processes that
///   are not forked
/// @param forkserver a fork server that holds this plan; may be null
run_end run_processes(const run_plan& plan, const run_settings& settings,
                      const std::filesystem::path& scenario_file,
                      std::shared_ptr<fork_server> forkserver,
                      const run_services& services);

/// Runs a node process: connects to the head and hosts its share of the nodes
/// until the run ends. Takes ownership of the sockets in `spec`.
/// @param events receives the events of this process's nodes; may be null
run_end run_node_process(const run_plan& plan, const run_settings& settings,
                         const launch_spec& spec, event_sink* events);

} // namespace caps
