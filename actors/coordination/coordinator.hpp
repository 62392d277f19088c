#pragma once

#include "actors/observation/barrier_aligner.hpp"
#include "actors/observation/run_observer.hpp"
#include "actors/observation/time_plan.hpp"
#include "messages/actors.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

namespace caps {

class state_visitor;
struct coordinator_state;

/// Configuration of the coordinator actor.
struct coordinator_config {
  /// All nodes. Each must have received its `peer_table` before the run starts.
  std::vector<node_handle> nodes;
  /// The `evaluation_queue`.
  caf::actor evaluator;
  /// The parameter servers. With fixed membership, they decide whether the run
  /// survives the loss of a worker, and without servers, losing a node ends the
  /// run.
  std::vector<node_id> servers;
  /// Whether the workers share one step budget, and so train until a server
  /// tells them to stop. See `server_requirements`.
  bool shared_steps = false;
  /// Whether the workers idle until a server sends them a request, as federated
  /// clients do. Such a worker never times out.
  bool has_idle_nodes = false;
  time_plan times;
  /// The membership actor; null if membership is fixed.
  membership_actor membership{};
  /// Outlives the coordinator.
  run_observer* observer = nullptr;
  /// After a stop request, how long to wait without a message from any
  /// unfinished node.
  std::chrono::nanoseconds stop_timeout = std::chrono::seconds{5};
  /// Saves the coordinator for a run snapshot, once all markers have arrived.
  std::function<void(coordinator_state&)> save_state{};
  /// State to resume from on the real clock; null for a new run. Clock times
  /// differ between processes, so its `started` holds minus the time that the
  /// run has already taken.
  std::shared_ptr<const coordinator_state> from{};
  /// Called when a restored run continues, to re-emit its earlier results.
  std::function<void()> on_resume{};
};

/// The state of the `coordinator` actor.
struct coordinator_state {
  static inline const char* name = "coordinator";

  coordinator_config config;
  /// Holds back the nodes' reports while the markers of a run snapshot arrive.
  barrier_aligner gate;
  /// Nodes that have not finished yet.
  std::set<node_id> running;
  /// Clock time at which the nodes were started.
  std::chrono::nanoseconds started{0};
  /// Whether any node has finished without crashing.
  bool survived = false;
  /// Whether a server has crashed for good.
  bool lost_server = false;
  /// By node: the number of steps taken, and the step at which they began. They
  /// are kept here because a node forgets both when its process restarts.
  std::map<int64_t, int64_t> steps;
  std::map<int64_t, int64_t> first_steps;
  /// Highest run snapshot number for which a marker has arrived.
  int64_t states = 0;
  /// Whether the run has failed or was interrupted, and the nodes have been
  /// told to stop.
  bool stopping = false;
  /// Timeout checks since the last message from a node, while stopping.
  int idle_checks = 0;
  /// Whether `end` has been reported to the observer.
  bool ended = false;
  run_end end;

  /// Saves or restores the running nodes, the start time and the outcome. The
  /// other fields matter only after a stop request.
  void visit_state(state_visitor& visitor);
};

/// The actor that controls a run's lifecycle. It starts all nodes, stops them
/// if one fails, and reports the end once all have finished and the evaluator
/// is flushed. A run fails if no node survives. It also requests the
/// evaluations by time, and ends training at `training.duration`.
///
///   started ──node_finished of all──> flushing the evaluator ──> ended
///      │                                   ^
///      └──node_failed, stop_training──> stopping (silent for stop_timeout)
coordinator_actor::behavior_type
coordinator(coordinator_actor::stateful_pointer<coordinator_state> self,
            coordinator_config config);

} // namespace caps
