#pragma once

#include "actors/node/node.hpp"
#include "messages/actors.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <functional>
#include <string>

namespace caps {

/// Configuration of the host actor.
struct host_config {
  uint32_t process = 0;
  /// The local nodes, by ascending id, and their out-neighbors.
  std::vector<node_handle> nodes;
  std::vector<std::vector<node_id>> out_neighbors;
  /// Proxies for the run's hub, coordinator and evaluator.
  caf::actor hub;
  caf::actor coordinator;
  caf::actor evaluator;
  /// Proxy for the membership actor; null if membership is fixed.
  caf::actor membership{};
  /// Returns the proxy through which local node `from` reaches remote node
  /// `to`.
  std::function<caf::actor(node_id from, node_id to)> resolve_peer;
  /// Called once, from the actor, when the run ends for this process. The text
  /// is set only if no other process can report the reason.
  std::function<void(const run_over&)> on_over;
  /// Restores the local nodes from a serialized run snapshot, after they have
  /// been sent their peer tables. Must not block, and calls `on_success` from
  /// any thread.
  std::function<void(const std::string& snapshot,
                     std::function<void()> on_success)>
    restore{};
  /// Receives the nodes' `transfer`s; null if the simulated network is ideal.
  caf::actor network{};
};

struct host_state {
  static inline const char* name = "host";
  host_config config;
  /// Whether the nodes have been sent their peer tables.
  bool introduced = false;
  /// The snapshot to resume from; empty in a new run.
  std::string snapshot;
  bool over = false;
};

/// The actor that represents a worker process to the head's `hub`. It sends the
/// local nodes their peer tables once all processes have joined, and shuts the
/// process down when the run ends.
host_actor::behavior_type host(host_actor::stateful_pointer<host_state> self,
                               host_config config);

} // namespace caps
