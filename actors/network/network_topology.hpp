#pragma once

#include "actors/network/bandwidth.hpp"
#include "messages/node_id.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// One direction of a link.
struct link_properties {
  /// Bytes per second on the wire, including packet headers.
  double capacity = unlimited;
  /// One-way propagation delay.
  std::chrono::nanoseconds latency{0};
  /// Probability that a packet is lost and has to be retransmitted.
  double packet_loss = 0;
  /// The measured goodput of one TCP stream in bytes per second, which replaces
  /// the limits of its window and of packet loss.
  double connection_rate = unlimited;

  bool operator==(const link_properties&) const = default;
};

/// The full-duplex link that connects a host or a site to the network.
struct access_link {
  link_properties up;
  link_properties down;
};

/// A simulated machine, on which one or more nodes run.
struct network_host {
  std::string name;
  access_link link;
  /// Index into `network_description::sites`.
  std::optional<size_t> site{};
  /// Row and column in `network_description::paths`.
  size_t place = 0;
};

/// A group of hosts that share a link to all other hosts.
struct network_site {
  std::string name;
  access_link link;
};

enum class congestion_control : uint8_t { cubic, bbr };

/// The settings that all TCP connections share.
struct transport_settings {
  congestion_control algorithm = congestion_control::cubic;
  /// Whether links serve connections by exact max-min fairness, without bursts
  /// or uneven shares.
  bool is_fair_queueing = false;
  /// Limit of the unacknowledged bytes of a connection (its socket buffers).
  int64_t max_window = int64_t{3} << 20;
  /// Parallel TCP streams from one host to another.
  int64_t connections = 1;
};

/// The time that a host's software takes before a message enters the network. A
/// host works on one message at a time, and the sender also pays for the work
/// of the receiver.
struct host_costs {
  /// Precedes the first tensors that a training node sends in a round.
  std::chrono::nanoseconds per_synchronization{0};
  std::chrono::nanoseconds per_message{0};
  /// Bytes per second.
  double rate = unlimited;

  /// Returns the time for which a message occupies its host.
  std::chrono::nanoseconds time_of(uint64_t bytes) const;

  bool operator==(const host_costs&) const = default;
};

/// The scenario's [network] settings, from which a `network_topology` is built.
struct network_description {
  std::vector<network_host> hosts;
  std::vector<network_site> sites;
  /// Index into `hosts`, by node id.
  std::vector<size_t> host_of_node;
  /// The hosts or sites between which the scenario's matrix file gives the
  /// links, or one unnamed place for all hosts.
  std::vector<std::string> places{""};
  /// The links between places, row-major with shape [places, places].
  std::vector<link_properties> paths{{}};
  transport_settings transport;
  host_costs costs{};
};

/// Index of one direction of a link in a `network_topology`.
using link_id = size_t;

/// The way from one host to another.
struct network_route {
  /// The links on the way that have a limited capacity.
  std::vector<link_id> links;
  /// The smallest rates, the total latency and the end-to-end packet loss.
  link_properties total;
};

/// The hosts, links and routes of a simulated network. Immutable.
///
/// A route crosses the sender's uplink, its site's uplink, the path between the
/// two places, the receiving site's downlink and the receiver's downlink. Hosts
/// of one site do not use the site's link.
class network_topology {
public:
  /// @pre all indices in `description` are in range
  explicit network_topology(network_description description);

  const network_description& description() const noexcept {
    return description_;
  }

  /// Whether all messages arrive at once.
  bool is_ideal() const noexcept { return is_ideal_; }

  /// A checksum of everything that affects transfers.
  uint64_t digest() const noexcept { return digest_; }

  size_t host_of(node_id node) const {
    return description_.host_of_node[static_cast<size_t>(node)];
  }

  /// Whether a host has more than one node.
  bool is_shared(size_t host) const { return nodes_of_host_[host] > 1; }

  /// All links, by `link_id`.
  const std::vector<link_properties>& links() const noexcept { return links_; }

  /// Returns a name such as "uplink of host 3" or "link from eu to us".
  std::string link_name(link_id link) const;

  /// Returns the route between two hosts; it is ideal within a host.
  network_route route(size_t from_host, size_t to_host) const;

private:
  link_id first_site_link() const noexcept;
  link_id first_path() const noexcept;

  network_description description_;
  std::vector<link_properties> links_;
  std::vector<size_t> nodes_of_host_;
  bool is_ideal_ = true;
  uint64_t digest_ = 0;
};

} // namespace caps
