#pragma once

#include "actors/coordination/coordinator.hpp"
#include "actors/evaluation/evaluator.hpp"
#include "actors/membership/membership.hpp"
#include "actors/node/node.hpp"
#include "runtime/engine/plan.hpp"

#include <caf/actor_system.hpp>

#include <vector>

// Spawns and configures the actors of a `run_plan`. For communication between
// processes and hosts, see runtime/cluster.

namespace caps {

class resumed_run;
class distributed_snapshot;

/// The actors of a run in one process.
struct cluster {
  std::vector<caf::actor> nodes;
  caf::actor evaluator;
  caf::actor coordinator;
  /// Null if membership is static.
  caf::actor membership;
  /// The `network_injector`.
  caf::actor network;

  /// Sends an exit message to all actors.
  void shut_down() const;
};

/// Services that the actors of a run depend on.
struct cluster_services {
  compute_service* compute = nullptr;
  run_observer* observer = nullptr;
  /// Whether to start training; false if the caller resumes or replays the run.
  bool start = true;
  /// Real clock only: the snapshotter, and the snapshot to resume from. Either
  /// may be null.
  distributed_snapshot* states = nullptr;
  const resumed_run* from = nullptr;
};

/// Creates the nodes' environment for one execution of `plan`.
/// @param events may be null
/// @param states used only if rejoining nodes restore their own state
std::shared_ptr<node_environment>
make_node_environment(const run_plan& plan, compute_service& compute,
                      event_sink* events, state_store& states);

/// Spawns and connects the nodes, evaluator, coordinator, membership actor and
/// network injector, and starts training if `services.start` is set.
cluster
start_cluster(caf::actor_system& system, const run_plan& plan,
              const std::shared_ptr<const node_environment>& environment,
              const cluster_services& services);

/// Configures an actor of the head to take and restore run snapshots.
void install_snapshot_hooks(const cluster_services& services,
                            membership_config& x);
void install_snapshot_hooks(const cluster_services& services,
                            coordinator_config& x);
void install_snapshot_hooks(const cluster_services& services,
                            evaluator_config& x);

/// Builds the membership configuration for the coordinator's nodes.
membership_config make_membership_config(const run_plan& plan,
                                         const coordinator_config& all_nodes);

/// Returns the test samples used for evaluation, in ascending order.
sample_set test_samples(const run_plan& plan);

/// Builds the evaluator's configuration from the plan.
evaluator_config make_evaluator_config(const run_plan& plan,
                                       const cluster_services& services);

/// Configures an actor system for the real clock.
void configure_actors(caf::actor_system_config& config, size_t threads,
                      const run_plan& plan);

} // namespace caps
