#pragma once

#include "actors/network/transfer.hpp"
#include "runtime/cluster/control/placement.hpp"

#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <caf/meta/type_name.hpp>

#include <cstdint>
#include <vector>

// The simulated network of a run with several processes. The head runs the only
// `network_injector`, so all processes share its links. The content of a
// message never passes through the head:
//
//     node ──transfer──> client ──remote_transfer──> server ──> injector
//                         │  ^                                     │
//     receiver <──content─┘  └──────────transfer_due───────────────┘

namespace caps {

/// Identifies a `transfer` that a client holds.
struct transfer_ticket {
  /// Tells the client's process apart from its earlier launches.
  uint32_t incarnation = 0;
  uint64_t number = 0;
};

/// A `transfer` without its destination and content.
struct remote_transfer {
  transfer_ticket ticket;
  transfer_request request;
  send_outcome outcome;
};

/// Tells a client to deliver one copy of a message now.
struct transfer_due {
  transfer_ticket ticket;
};

auto inspect(auto& f, transfer_ticket& x) {
  return f(x.incarnation, x.number);
}

auto inspect(auto& f, remote_transfer& x) {
  auto& request = x.request;
  return f(caf::meta::type_name("remote_transfer"), x.ticket, request.from,
           request.to, request.bytes, request.edge_time, request.round,
           request.is_mark, x.outcome.delays, x.outcome.copies);
}

auto inspect(auto& f, transfer_due& x) {
  return f(caf::meta::type_name("transfer_due"), x.ticket);
}

/// Whether the nodes of `transfer` exist and its numbers are in the ranges that
/// the network model can handle.
bool is_valid(const remote_transfer& transfer, const placement& placement);

struct network_client_config {
  uint32_t incarnation = 0;
  /// Proxies for the head's network server and coordinator.
  caf::actor server;
  caf::actor coordinator;
};

/// Spawns the actor that takes the place of the `network_injector` in a node
/// process. It holds each `transfer` until the head reports it as due. If the
/// content cannot be serialized, it reports the sending node as failed.
caf::actor spawn_network_client(caf::actor_system& system,
                                network_client_config config);

struct network_server_config {
  /// The `network_injector`.
  caf::actor injector;
  /// Proxies for the clients, by process.
  std::vector<caf::actor> clients;
  caps::placement placement;
};

/// Spawns the head's actor that passes each `remote_transfer` to the injector,
/// with a `transfer_due` for its client as the content. It must receive only
/// messages that satisfy `is_valid`.
caf::actor spawn_network_server(caf::actor_system& system,
                                network_server_config config);

} // namespace caps
