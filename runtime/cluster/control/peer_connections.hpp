#pragma once

#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/cluster/control/process_admission.hpp"
#include "runtime/cluster/transport/data_plane.hpp"

#include <atomic>
#include <future>
#include <list>
#include <map>
#include <memory>
#include <set>

namespace caps {

/// Connects a worker to the processes on other hosts, and lets them resume
/// their sessions. For each pair of incarnations, it fixes one route before any
/// node uses it, so that messages stay in order.
///
/// When the head announces a new worker, each running one sends it the first
/// `route_step`. Without an edge between their nodes, that is `use_relay`.
/// Otherwise they take turns, and the end that dialed last decides:
///
///     dial ──fails──> dial_back ──fails──> use_relay
///       └─────connects────┴──> use_direct
class peer_connections {
public:
  /// Starts listening.
  /// @param neighbors the processes that share an edge with this one
  /// @pre `order.network` is set
  peer_connections(const launch_spec& order, std::set<size_t> neighbors);

  /// @throws error if the head cannot be reached
  std::unique_ptr<byte_stream> dial_head() const;

  /// Announces this process. Call once, after `plane` has started. The plane
  /// must own this object and pass its route messages to `handle`.
  void start(data_plane& plane);

  /// Handles a route message from the head, on the plane's I/O thread.
  void handle(const caf::message& content);

  /// Whether the workers that started earlier all have a route. Thread-safe.
  bool is_ready() const noexcept { return ready_; }

private:
  using action = route_step::action;

  /// A peer whose route is not fixed yet.
  struct negotiation {
    peer_started peer;
    bool has_dialed = false;
  };

  void add(const peer_started& x);
  void forget(uint32_t process);
  void advance(const route_step& x);
  /// Dials on a separate thread, then calls `report_dial` on the I/O thread.
  void start_dial(const peer_started& peer, action on_failure);
  void report_dial(const peer_started& peer, action on_failure,
                   std::unique_ptr<byte_stream> stream);
  void send(const peer_started& peer, action next);
  /// @param stream null to relay
  void fix_route(uint32_t process, std::unique_ptr<byte_stream> stream);

  launch_spec order_;
  std::set<size_t> neighbors_;
  std::shared_ptr<const tls_context> tls_;
  process_admission admission_;
  tls_listener listener_;
  data_plane* plane_ = nullptr;
  /// Whether the head has announced this process.
  bool announced_ = false;
  std::atomic<bool> ready_{false};
  std::map<uint32_t, negotiation> pending_;
  /// Destroyed first, which waits for the dials.
  std::list<std::future<void>> dials_;
};

} // namespace caps
