#pragma once

#include "actors/network/burst_scheduler.hpp"
#include "actors/network/network_topology.hpp"
#include "actors/network/tcp_model.hpp"
#include "actors/network/transfer.hpp"
#include "actors/network/transfer_progress.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace caps {

/// Computes when messages arrive on the simulated network, for
/// `network_injector`. A message passes through these stages:
///
/// 1. Its host prepares it, which takes the time of `host_costs`.
/// 2. It waits for the earlier messages on its TCP connection.
/// 3. It is transmitted, at a rate limited by TCP and by the shared links.
/// 4. It arrives after the latency of its route.
///
/// Each ordered pair of hosts has one connection, with one or more parallel
/// streams. `tcp_window` models a stream, and `burst_scheduler` shares the
/// links. The results depend only on the topology, the seed and the requests.
class network_model {
public:
  using duration = std::chrono::nanoseconds;

  struct arrival {
    /// The result of `send`.
    uint64_t ticket = 0;
    duration time{0};
  };

  network_model(std::shared_ptr<const network_topology> topology,
                uint64_t seed);

  /// Queues a message and returns its ticket; tickets count from 0.
  /// @param now must not decrease from call to call
  /// @pre the nodes exist in the topology
  uint64_t send(duration now, const transfer_request& request);

  /// Returns the ticket of the last message that has yet to leave on the
  /// connection from one node's host to another's, if there is one.
  std::optional<uint64_t> last_queued(node_id from, node_id to) const;

  /// Moves the model to `now`, which may lie in its past.
  /// @pre there is no `next_event`
  void restart_at(duration now) noexcept { now_ = now; }

  /// Transmits until `now`.
  void advance(duration now);

  /// Returns the next time at which `advance` has work to do, if any.
  std::optional<duration> next_event() const;

  /// Returns the messages that have left their sender since the last call. An
  /// arrival may still lie in the future.
  std::vector<arrival> take_arrivals() { return std::exchange(arrivals_, {}); }

  /// Calls `report(ticket, receiver, notice)` for each message that has been on
  /// its way for `interval`, and whose last notice has ended. Changes no
  /// transmission.
  /// @returns when the next notice is due, if any message is left
  std::optional<duration> report_progress(
    duration now, duration interval,
    const std::function<void(uint64_t, node_id, transfer_progress)>& report);

  /// Whether `advance` has processed the last `send`.
  bool is_settled() const noexcept { return flows_.are_rates_current(); }

  const network_topology& topology() const noexcept { return *topology_; }

  /// Replaces the topology at `now`, also for the messages in transmission.
  /// @pre no node moves to another host, unless nothing has been sent
  void change(std::shared_ptr<const network_topology> topology, duration now);

  /// Saves or restores the connections and their messages. If the state was
  /// saved with another topology, restoring is followed by a `change` at `now`.
  /// @pre `is_settled()` and all arrivals are taken
  /// @throws input_error if the restored state is invalid
  void visit_state(state_visitor& visitor, duration now);

private:
  static constexpr uint64_t no_ticket = UINT64_MAX;

  struct queued_message {
    uint64_t ticket = no_ticket;
    node_id from = 0;
    node_id to = 0;
    uint64_t bytes = 0;
    /// When the message has passed its edge's own `link.bandwidth`. That
    /// overlaps with the transmission, and the later of the two counts.
    duration edge_finish{0};
    /// When its host has prepared it.
    duration ready{0};
    /// When its last `transfer_progress` ends.
    duration reported_until{0};
  };

  struct connection_state {
    size_t from_host = 0;
    size_t to_host = 0;
    /// The size of `connection::streams`, and how many the last message used.
    size_t streams = 0;
    size_t streams_in_use = 0;
    duration last_arrival{0};
    /// When the transmission of the current message started.
    duration started{0};
    tcp_transmission transmission{};
    /// A message whose last segment is lost, and its retransmission time.
    queued_message stalled{};
    duration timeout{0};
  };

  struct connection {
    connection_state state;
    /// Opened when a message first needs them.
    std::vector<tcp_window> streams{};
    /// The first message is in transmission, once it is ready.
    std::list<queued_message> queue{};
    network_route forward{};
    /// The route of the acknowledgments.
    network_route reverse{};
  };

  /// Returns the index of a connection, which is also the id of its flow.
  size_t connection_between(size_t from_host, size_t to_host);
  void update_route(connection& channel) const;
  /// Returns the streams for a message, and opens those that are new.
  std::span<tcp_window> streams_for(connection& channel, int64_t count) const;
  /// Queues a message at its host, and returns when it is ready.
  duration prepare(const transfer_request& request);
  /// Transmits a connection's first message once it is ready.
  void start_when_ready(size_t index);
  /// Starts and ends the transmission of a connection's first message.
  void start_transmission(size_t index);
  void finish_transmission(size_t index);
  /// Retransmits the last segment of a stalled message at `time` at the latest.
  void end_stall(size_t index, duration time);
  /// Announces a message whose last segment leaves the sender at `time`.
  void deliver(connection& channel, const queued_message& message,
               duration time);
  /// Recomputes all routes and restarts the flows with their remaining bytes.
  void reroute();
  void restore_connections(const std::vector<connection_state>& states,
                           std::span<const tcp_window> streams,
                           const std::vector<queued_message>& messages);

  std::shared_ptr<const network_topology> topology_;
  uint64_t seed_;
  burst_scheduler flows_;
  std::vector<connection> connections_;
  std::map<std::pair<size_t, size_t>, size_t> connection_index_;
  /// When each host has prepared all its messages.
  std::vector<duration> busy_until_;
  /// The last `transfer_request::round` of each node. Only its first tensors in
  /// a round pay the host's cost per synchronization.
  std::vector<int64_t> rounds_;
  /// The connections whose first message is not ready, by that time.
  std::set<std::pair<duration, size_t>> preparing_;
  /// The connections with a stalled message, by timeout.
  std::set<std::pair<duration, size_t>> timeouts_;
  std::vector<arrival> arrivals_;
  duration now_{0};
  uint64_t next_ticket_ = 0;
};

} // namespace caps
