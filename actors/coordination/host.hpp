#pragma once

#include "messages/actors.hpp"
#include "messages/base/errors.hpp"
#include "messages/types.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// Configuration of the host actor.
struct host_config {
  uint32_t process = 0;
  /// The local nodes, each with its peer table; empty once these are sent.
  std::vector<std::pair<caf::actor, peer_table>> peer_tables;
  /// Proxy for the run's hub.
  caf::actor hub;
  /// Called once, from the actor, when the run ends for this process, so that
  /// the node process stops waiting and shuts down.
  std::function<void(exit_code)> on_over;
  /// Restores the local nodes from a serialized run snapshot, after they have
  /// been sent their peer tables. Must not block, and calls `on_success` from
  /// any thread.
  std::function<void(const std::string& snapshot,
                     std::function<void()> on_success)>
    restore{};
};

struct host_state {
  static inline const char* name = "host";
  host_config config;
  /// The snapshot to resume from; empty in a new run.
  std::string snapshot;
};

/// The actor that represents a node process to the head's `hub`. Despite its
/// name, there is one per process, and not one per machine. It sends the local
/// nodes their peer tables once all processes have joined, and shuts the
/// process down when the run ends.
host_actor::behavior_type host(host_actor::stateful_pointer<host_state> self,
                               host_config config);

} // namespace caps
