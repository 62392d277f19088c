#pragma once

#include "actors/network/flow_model.hpp"
#include "actors/network/network_topology.hpp"
#include "actors/network/tcp_model.hpp"
#include "actors/network/transfer.hpp"

#include <chrono>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace caps {

class state_visitor;

/// Computes when messages arrive. Each ordered pair of hosts has one TCP
/// connection, which sends its messages one after another. The message in
/// transmission is a flow of the `flow_model`, and `tcp_window` limits its
/// rate.
///
/// The results depend only on the topology, the seed and the requests.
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

  /// Transmits until `now`.
  void advance(duration now);

  /// Returns the next time at which `advance` has work to do, if any.
  std::optional<duration> next_event() const;

  /// Returns the messages that have left their sender since the last call. An
  /// arrival may still lie in the future.
  std::vector<arrival> take_arrivals() { return std::exchange(arrivals_, {}); }

  /// Whether `advance` has processed the last `send`.
  bool is_settled() const noexcept { return flows_.are_rates_current(); }

  const network_topology& topology() const noexcept { return *topology_; }

  /// Replaces the topology at `now`, also for the messages in transmission.
  /// @pre no node moves to another host, unless nothing has been sent
  void change(std::shared_ptr<const network_topology> topology, duration now);

  /// Saves or restores the connections and their messages. If the state was
  /// saved with another topology, restoring is followed by a `change` at `now`.
  /// @pre `is_settled()`, all arrivals are taken, and a model that is restored
  ///   has sent nothing
  /// @throws input_error if the restored state is invalid
  void visit_state(state_visitor& visitor, duration now);

private:
  struct queued_message {
    uint64_t ticket = 0;
    transfer_request request;
  };

  struct connection_state {
    size_t from_host = 0;
    size_t to_host = 0;
    tcp_window window;
    duration last_arrival{0};
    /// Of the message in transmission.
    duration started{0};
    tcp_transmission transmission{};
  };

  struct connection {
    connection_state state;
    /// The first message is in transmission.
    std::list<queued_message> queue{};
    /// The links of the data and of its acknowledgments.
    std::vector<link_use> links{};
    link_properties path{};
    duration round_trip{0};
  };

  /// Returns the index of a connection, which is also the id of its flow.
  size_t connection_between(size_t from_host, size_t to_host);
  void update_route(connection& x) const;
  /// Starts and ends the transmission of a connection's first message.
  void start_transmission(size_t index);
  void finish_transmission(size_t index);
  /// Recomputes all routes and restarts the flows with their remaining bytes.
  void reroute();
  void restore_connections(const std::vector<connection_state>& states,
                           const std::vector<queued_message>& messages);
  void restore_flows(const std::vector<flow_model::progress>& flows);

  std::shared_ptr<const network_topology> topology_;
  uint64_t seed_;
  flow_model flows_;
  std::vector<connection> connections_;
  std::map<std::pair<size_t, size_t>, size_t> connection_index_;
  /// When each host has worked off its `message_overhead`.
  std::vector<duration> busy_until_;
  std::vector<arrival> arrivals_;
  duration now_{0};
  uint64_t next_ticket_ = 0;
};

} // namespace caps
