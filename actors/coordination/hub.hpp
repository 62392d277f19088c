#pragma once

#include "actors/coordination/coordinator.hpp"
#include "messages/actors.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <map>
#include <optional>
#include <set>

namespace caps {

/// The hub's record of one process.
struct process_entry {
  /// Display name, such as "process 1" or "host b".
  std::string name;
  /// Proxy for its host actor; receives `all_joined` and `run_over`.
  caf::actor host;
  /// Its nodes, by ascending id.
  std::vector<node_id> nodes;
  /// Its PID, if it already joined under a previous head.
  std::optional<int64_t> pid{};
  /// Whether it has active nodes, and thus may hold reports that the previous
  /// head did not replicate.
  bool participates = true;
};

struct hub_config {
  /// Indexed by process number.
  std::vector<process_entry> processes;
  /// Must match in all processes.
  run_identity identity;
  /// The coordinator, which starts training.
  caf::actor coordinator;
  /// The membership actor, which handles lost and rejoining nodes; null if
  /// membership is fixed.
  membership_actor membership{};
  /// Outlives the hub.
  run_observer* observer = nullptr;
  /// Timeout for all processes to join and connect their nodes.
  std::chrono::nanoseconds join_timeout = std::chrono::seconds{60};
};

struct hub_state {
  static inline const char* name = "hub";

  hub_config config;
  /// PIDs of the joined processes, by process number.
  std::map<uint32_t, int64_t> joined;
  /// Processes whose nodes have their peer tables.
  std::set<uint32_t> wired;
  /// Whether the coordinator has taken over.
  bool started = false;
  /// After a failover: processes that have not yet resent their unacknowledged
  /// reports.
  std::set<uint32_t> silent;
};

/// The actor in the head process that waits for all worker processes to join
/// and then starts the run:
///
///   joining ──all process_joined──> wiring ──all process_connected──> running
///      │                               │                                 │
///      └──timeout, process_lost────────┴──────────── run ends ───────────┘
///
/// The coordinator takes over once all nodes can reach each other. With elastic
/// membership, processes may then leave and rejoin. If processes already joined
/// under a previous head, the hub starts in the running state.
hub_actor::behavior_type hub(hub_actor::stateful_pointer<hub_state> self,
                             hub_config config);

/// Describes the first mismatch between two identities, with both values; empty
/// if they match.
std::string difference(const run_identity& expected, const run_identity& found);

} // namespace caps
