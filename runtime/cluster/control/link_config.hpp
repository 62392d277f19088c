// Settings of the links between the processes of a run. Both ends derive them
// from the run plan, so they agree without negotiating.
//
// With n node processes, numbered from 0, the head has the process index n.

#pragma once

#include "messages/run_control.hpp"
#include "runtime/cluster/control/placement.hpp"
#include "runtime/cluster/transport/wire_link.hpp"
#include "runtime/engine/planning/plan.hpp"

#include <caf/actor_system_config.hpp>

namespace caps {

/// Returns the limits of each link of `process`, by peer index.
std::vector<wire_limits> limits_of(const run_plan& plan,
                                   const placement& placement, size_t process);

/// Returns the size in bytes beyond which the head discards a process's share
/// of a run snapshot.
size_t snapshot_share_bytes_max(const run_plan& plan);

/// Returns the version and the model, data and plugin digests that must match
/// in all processes.
run_identity identity_of(const run_plan& plan);

/// Configures an actor system for a multi-process run.
void configure_process(caf::actor_system_config& config, size_t threads,
                       const run_plan& plan);

} // namespace caps
