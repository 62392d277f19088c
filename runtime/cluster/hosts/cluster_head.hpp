#pragma once

#include "runtime/cluster/hosts/hosts_file.hpp"
#include "runtime/engine/run.hpp"

#include <nlohmann/json.hpp>

#include <filesystem>
#include <functional>
#include <set>

namespace caps {

/// Returns the IDs of the plan's parameter servers.
std::set<node_id> servers_of(const run_plan& plan);

/// Runs a plan on a cluster, with this process as the head. Waits for the hosts
/// to connect and places the nodes on them.
/// @param scenario_file the resolved scenario, which is sent to the hosts
/// @param status returns the reply to status requests from cluster hosts
/// @throws error if a host does not join in time
run_end run_on_hosts(run_plan& plan, const run_settings& settings,
                     const hosts_file& hosts,
                     const std::filesystem::path& scenario_file,
                     run_observer& observer,
                     const std::function<nlohmann::json()>& status);

} // namespace caps
