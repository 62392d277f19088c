#include "actors/coordination/host.hpp"

#include "messages/snapshot_chunks.hpp"

#include <algorithm>
#include <utility>

namespace caps {

namespace {

using host_pointer = host_actor::stateful_pointer<host_state>;

void send_peer_tables(const host_config& own) {
  auto here = [nodes = own.nodes](node_id id) {
    auto i = std::ranges::lower_bound(nodes, id, {}, &node_handle::id);
    return i != nodes.end() && i->id == id ? i->handle : caf::actor{};
  };
  for (size_t i = 0; i < own.nodes.size(); ++i) {
    auto resolve_peer
      = [here, from = own.nodes[i].id, out = own.resolve_peer](node_id id) {
          auto handle = here(id);
          return handle ? handle : out(from, id);
        };
    peer_table content;
    for (auto id : own.out_neighbors[i])
      content.neighbors.push_back({id, resolve_peer(id)});
    if (own.membership)
      content.resolve_peer = resolve_peer;
    content.coordinator = own.coordinator;
    content.evaluator = own.evaluator;
    content.membership = own.membership;
    content.network = own.network;
    caf::anon_send(own.nodes[i].handle, std::move(content));
  }
}

} // namespace

host_actor::behavior_type host(host_pointer self, host_config config) {
  self->state.config = std::move(config);
  return {
    [self](all_joined) {
      const auto& own = self->state.config;
      if (!std::exchange(self->state.introduced, true))
        send_peer_tables(own);
      auto report_connected = [hub = own.hub, process = own.process] {
        caf::anon_send(hub, process_connected{process});
      };
      if (self->state.snapshot.empty())
        report_connected();
      else
        own.restore(std::exchange(self->state.snapshot, {}), report_connected);
    },
    [self](const snapshot_chunk& x) { append_chunk(self->state.snapshot, x); },
    [self](const run_over& x) {
      auto& st = self->state;
      if (st.over)
        return;
      st.over = true;
      // The hub's process reports the reason to the user.
      st.config.on_over({x.code, ""});
      self->quit();
    },
  };
}

} // namespace caps
