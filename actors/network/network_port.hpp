#pragma once

#include "actors/network/network_topology.hpp"
#include "messages/out_of_band_payloads.hpp"

#include <caf/actor.hpp>
#include <caf/fwd.hpp>

#include <cstddef>
#include <map>
#include <memory>
#include <utility>

namespace caps {

/// A node's access to the simulated network. Used by one actor only.
class network_port {
public:
  /// A port without a network.
  network_port() = default;

  /// @param injector receives `transfer`s; null bypasses the network
  /// @param topology the run's current topology, which a fork may replace
  ///   between two events; must outlive this object
  network_port(node_id own, caf::actor injector,
               const std::shared_ptr<const network_topology>& topology)
    : own_(own), injector_(std::move(injector)), topology_(&topology) {}

  /// Whether messages to `to` have to pass the `injector`.
  bool carries(node_id to) const;

  const caf::actor& injector() const noexcept { return injector_; }

  /// Returns the bytes of the payloads in `content` that have been sent to the
  /// host of `to` during this event (one message, timer or gradient that the
  /// node handles). Like the real transport, the network carries a payload only
  /// once per host.
  /// @param factors scale the bytes of payloads to those of the large model
  ///   that the run simulates with [target]
  /// @pre `carries(to)`
  size_t
  repeated_bytes(caf::actor_system& system, node_id to,
                 const caf::message& content,
                 const std::map<const payload_storage*, double>& factors);

  /// Releases the payloads of the current event.
  void end_event() noexcept { sent_.clear(); }

private:
  node_id own_ = no_node;
  caf::actor injector_;
  const std::shared_ptr<const network_topology>* topology_ = nullptr;
  /// The last payload by receiving host and index within its message.
  std::map<std::pair<size_t, size_t>, payload_segment> sent_;
};

} // namespace caps
