// The simulated network of a run with several processes. The head runs the only
// network model. A client in each node process holds every outgoing message,
// reports its size to the head's server, and delivers it when the head says
// that it is due.

#include "runtime/cluster/control/remote_network.hpp"

#include "messages/base/errors.hpp"
#include "messages/error_code.hpp"
#include "messages/types.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <exception>
#include <map>
#include <utility>

namespace caps {

namespace {

/// Bounds the work of the TCP model for one message.
constexpr uint64_t transfer_bytes_max = uint64_t{128} << 30;

/// Far above the delays of any `link_model`, and far from an overflow.
constexpr std::chrono::hours transfer_delay_max{24 * 365};

bool is_valid_delay(std::chrono::nanoseconds delay) {
  return delay.count() >= 0 && delay <= transfer_delay_max;
}

struct network_client_state {
  static inline const char* name = "network_client";

  void hold(transfer transfer) {
    if (transfer.content.match_elements<caf::flush_atom>())
      return flush(transfer.request.from, transfer.request.to);
    transfer_ticket ticket{config.incarnation, next_ticket++};
    // Report even a message that will be lost, because it too uses bandwidth.
    caf::anon_send(config.server,
                   remote_transfer{ticket, transfer.request, transfer.outcome});
    if (transfer.outcome.copies > 0)
      held.emplace(ticket.number, std::move(transfer));
  }

  void release(const transfer_ticket& ticket, caf::execution_unit* context) {
    auto entry = held.find(ticket.number);
    // The head also answers the requests of earlier incarnations.
    if (ticket.incarnation != config.incarnation || entry == held.end())
      return;
    deliver(entry->second, context);
    if (--entry->second.outcome.copies == 0)
      held.erase(entry);
  }

  /// Delivers the held messages of one edge now, because the run has stopped.
  void flush(node_id from, node_id to) {
    std::erase_if(held, [&](const auto& entry) {
      const auto& request = entry.second.request;
      auto is_on_edge = request.from == from && request.to == to;
      if (is_on_edge)
        deliver(entry.second, nullptr);
      return is_on_edge;
    });
  }

  void deliver(const transfer& transfer, caf::execution_unit* context) const {
    try {
      transfer.destination->enqueue(nullptr, caf::make_message_id(),
                                    transfer.content, context);
    } catch (const std::exception& e) { // a proxy serializes on this thread
      auto from = transfer.request.from;
      caf::anon_send(
        config.coordinator,
        node_failed{{from, 0, 0, 0},
                    static_cast<uint8_t>(error_code::fault),
                    fmt::format("node {}: {}", from, message_of(e))});
    }
  }

  network_client_config config;
  /// The held transfers, keyed by ticket number. `outcome.copies` counts the
  /// copies that are not due yet.
  std::map<uint64_t, transfer> held;
  uint64_t next_ticket = 0;
};

caf::behavior network_client(caf::stateful_actor<network_client_state>* self,
                             network_client_config config) {
  self->state.config = std::move(config);
  return {
    [self](transfer& x) { self->state.hold(std::move(x)); },
    [self](const transfer_due& due) {
      self->state.release(due.ticket, self->context());
    },
  };
}

caf::behavior network_server(network_server_config config) {
  return {
    [config = std::move(config)](const remote_transfer& message) {
      const auto& client
        = config.clients[config.placement.process_of(message.request.from)];
      caf::anon_send(config.injector,
                     transfer{message.request, client,
                              caf::make_message(transfer_due{message.ticket}),
                              message.outcome});
    },
  };
}

} // namespace

bool is_valid(const remote_transfer& transfer, const placement& placement) {
  const auto& request = transfer.request;
  return placement.has(request.from) && placement.has(request.to)
         && request.bytes <= transfer_bytes_max
         && is_valid_delay(request.edge_time)
         && transfer.outcome.copies <= transfer.outcome.delays.size()
         && std::ranges::all_of(transfer.outcome.delays, is_valid_delay);
}

caf::actor spawn_network_client(caf::actor_system& system,
                                network_client_config config) {
  return system.spawn(network_client, std::move(config));
}

caf::actor spawn_network_server(caf::actor_system& system,
                                network_server_config config) {
  return system.spawn(network_server, std::move(config));
}

} // namespace caps
