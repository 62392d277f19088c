// The actor that represents a node process to the head's `hub`. Once all
// processes have joined, it gives the local nodes their peer tables (the
// handles of the actors that they send to), restores them from a snapshot if
// the run resumes, and tells the hub that they are ready. It also ends the
// process when the run is over.

#include "actors/coordination/host.hpp"

#include "messages/payload_chunks.hpp"

#include <utility>

namespace caps {

host_actor::behavior_type host(host_actor::stateful_pointer<host_state> self,
                               host_config config) {
  self->state.config = std::move(config);
  return {
    [self](all_joined) {
      auto& own = self->state.config;
      for (auto& [handle, table] : std::exchange(own.peer_tables, {}))
        caf::anon_send(handle, std::move(table));
      auto report_connected = [hub = own.hub, process = own.process] {
        caf::anon_send(hub, process_connected{process});
      };
      if (self->state.snapshot.empty())
        report_connected();
      else
        own.restore(std::exchange(self->state.snapshot, {}), report_connected);
    },
    [self](const snapshot_chunk& chunk) {
      append_chunk(self->state.snapshot, chunk);
    },
    [self](const run_over& message) {
      // The hub's process reports the reason to the user.
      self->state.config.on_over(static_cast<exit_code>(message.code));
      self->quit();
    },
  };
}

} // namespace caps
