#pragma once

#include "actors/coordination/snapshot_timer.hpp"
#include "actors/network/node_directory.hpp"
#include "actors/observation/barrier_aligner.hpp"
#include "actors/observation/run_observer.hpp"
#include "actors/observation/time_plan.hpp"
#include "messages/actors.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace caps {

class state_visitor;
struct coordinator_state;

/// Configuration of the coordinator actor.
struct coordinator_config {
  /// The nodes of all processes. Each actor must have received its
  /// `peer_table` before the run starts.
  std::shared_ptr<node_directory> nodes;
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
  /// Returns the bytes of tensors that have arrived from other processes. Empty
  /// if all nodes run in this one.
  std::function<uint64_t()> received_bytes{};
  /// Returns the number of the latest run snapshot that has been stored or
  /// given up. Empty unless the run takes snapshots on the real clock.
  std::function<int64_t()> last_ended_snapshot{};
  /// If the coordinator begins run snapshots by elapsed time, the assumed
  /// duration of the first one.
  std::optional<std::chrono::nanoseconds> first_snapshot_time{};
  /// Saves the coordinator for a run snapshot, once all markers have arrived.
  std::function<void(coordinator_state&)> save_state{};
  /// State to resume from on the real clock; null for a new run. Clock times
  /// differ between processes, so its `started` holds minus the time that the
  /// run has already taken.
  std::shared_ptr<const coordinator_state> from{};
  /// Called when a restored run continues, to re-emit its earlier results.
  std::function<void()> on_resume{};
};

/// How far a run has come on its way to the end; see `coordinator`.
enum class run_phase : uint8_t {
  training,
  collecting_models,
  taking_snapshot,
  stopping_nodes,
  awaiting_snapshot,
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
  /// By node, in a run with several processes. Not part of run snapshots,
  /// because a restored node reports all of its traffic again.
  std::map<node_id, traffic_sent> traffic;
  /// Whether a worker's process is gone for good, so that no run snapshot can
  /// be complete.
  bool lost_process = false;
  /// The number of the latest run snapshot that has begun.
  int64_t states = 0;
  snapshot_timer snapshots;
  run_phase phase = run_phase::training;
  /// The nodes that have yet to send their models ahead of a stop.
  std::set<node_id> awaited_models;
  /// Whether the run must not end before its latest snapshot has.
  bool awaits_snapshot = false;
  /// While the run stops: the seconds since a node's message or any bytes have
  /// arrived, and `received_bytes` at the last check.
  int silent_seconds = 0;
  uint64_t received_bytes = 0;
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
/// An interrupted run on the real clock is saved before it ends. The models
/// come first, because a scheduler may kill the processes soon.
///
///   training ──interrupt──> collecting_models ──> taking_snapshot
///      │                                                 │
///      ├──failure, early stop──> stopping_nodes <────────┘
///      │                               │
///      └──all have finished──> flushing the evaluator ──> awaiting_snapshot
///
/// Each phase after `training` ends early if the nodes fall silent.
coordinator_actor::behavior_type
coordinator(coordinator_actor::stateful_pointer<coordinator_state> self,
            coordinator_config config);

} // namespace caps
