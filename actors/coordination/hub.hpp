#pragma once

#include "actors/coordination/coordinator.hpp"
#include "messages/actors.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <functional>
#include <map>
#include <set>
#include <string>

namespace caps {

/// The hub's record of one process.
struct process_entry {
  /// Display name, such as "process 1" or "host b".
  std::string name;
  /// Proxy for its host actor; receives `all_joined` and `run_over`.
  caf::actor host;
  /// Its nodes, by ascending id.
  std::vector<node_id> nodes;
};

struct hub_config {
  /// Indexed by process number.
  std::vector<process_entry> processes;
  /// The head's version, plugins, data and model, which every process must
  /// match.
  run_identity identity;
  /// The coordinator, which starts training.
  caf::actor coordinator;
  /// The membership actor, which handles lost and rejoining nodes; null if
  /// membership is fixed.
  membership_actor membership{};
  /// Outlives the hub.
  run_observer* observer = nullptr;
  /// Prints a warning and adds it to the results.
  std::function<void(std::string)> warn{};
  /// Called when the nodes of a process can be reached, in each incarnation.
  /// The head then no longer counts that process as loading.
  std::function<void(uint32_t process)> on_connected{};
  /// Returns the serialized snapshot from which a process resumes; empty for a
  /// new run.
  std::function<std::string(uint32_t process)> snapshot_for{};
  /// Receives a process's serialized share of a run snapshot; may be empty.
  std::function<void(uint32_t process, const std::string&)> on_snapshot{};
  /// The size beyond which the rest of a process's share is dropped.
  size_t snapshot_bytes_max = 0;
};

/// The state of the `hub` actor.
struct hub_state {
  static inline const char* name = "hub";

  hub_config config;
  /// PIDs of the joined processes, by process number.
  std::map<uint32_t, int64_t> joined;
  /// The processes that have reported, in any incarnation, that their nodes
  /// know how to reach their peers (`process_connected`).
  std::set<uint32_t> wired;
  /// Processes that were lost before the start. The run starts without them.
  std::set<uint32_t> late;
  /// The reported reasons why a process could not join the running training.
  std::set<std::string> join_failures;
  /// Whether the processes that start the run have been sent `all_joined`.
  bool wiring = false;
  /// Whether the coordinator has taken over.
  bool started = false;
  /// The chunks of each process's current snapshot share so far.
  std::map<uint32_t, std::string> snapshots;
};

/// The actor in the head process that waits for all node processes to join
/// and then starts the run:
///
///   joining ──all process_joined──> wiring ──all process_connected──> running
///      │                               │                                 │
///      └──process_lost─────────────────┴──────────── run ends ───────────┘
///
/// There is no time limit, because heartbeats detect a process that has died.
/// The coordinator takes over once all nodes can reach each other. With elastic
/// membership, a process may be lost at any time, even before it has joined:
/// the run starts or continues without it, and its next incarnation rejoins.
/// Only a setup error ends such a run: the identity of a process differs, or it
/// exits with an error of its own, before training has started.
hub_actor::behavior_type hub(hub_actor::stateful_pointer<hub_state> self,
                             hub_config config);

} // namespace caps
