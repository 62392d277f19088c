// Coordinates a run on several hosts, with this process as the head.

#pragma once

#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/cluster/hosts/hosts_file.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/os/memory_meter.hpp"

#include <nlohmann/json.hpp>

#include "runtime/cluster/transport/listener.hpp"
#include <filesystem>
#include <functional>
#include <memory>

namespace caps {

/// Checks that a plan can run on the hosts.
/// @throws input_error if the nodes cannot be placed, or if hosts may be late
///   although membership is not elastic
void check_placement(const run_plan& plan, const hosts_file& hosts);

/// Listens at the head's address, and tells hosts to try again later. The other
/// hosts of a scheduler job thus wait for a head that loads for a long time,
/// but not for one that has failed. Destroy the result before `run_on_hosts`.
/// @throws error if the identity or the address is unusable
std::unique_ptr<tls_listener> postpone_hosts(const hosts_file& hosts);

/// Runs a plan on a cluster, with this process as the head. Waits for the hosts
/// to connect and places the nodes on them.
/// @param scenario_file the resolved scenario, which is sent to the hosts
/// @param memory receives the peak memory of the other hosts
/// @param status returns the reply to status requests from cluster hosts
/// @param on_unused called after the run for each process whose host never
///   joined, so that the caller can write an empty recording part for it
/// @throws error if a host does not join in time
run_end run_on_hosts(const run_plan& plan, const run_settings& settings,
                     const hosts_file& hosts,
                     const std::filesystem::path& scenario_file,
                     const run_services& services, memory_meter& memory,
                     const std::function<nlohmann::json()>& status,
                     const std::function<void(launch_spec)>& on_unused);

} // namespace caps
