#pragma once

#include "messages/base/file_digest.hpp"
#include "messages/base/options.hpp"
#include "runtime/scenario/host_cost_options.hpp"

#include <chrono>
#include <set>
#include <string>
#include <vector>

namespace caps {

class scenario_visitor;

/// The access link that connects a host or a site to the rest of the network.
/// Bandwidths are text for `parse_bandwidth`, such as "20Mbit/s".
struct access_options {
  std::string uplink = "unlimited";
  std::string downlink = "unlimited";
  std::chrono::nanoseconds latency{0};
  double packet_loss = 0;

  void describe(option_visitor& visitor);
};

/// A simulated machine and the nodes that run on it, from a [[host]] table.
struct host_options {
  std::string name;
  std::vector<int64_t> nodes;
  std::string site;
  access_options link;
  /// See `scenario_visitor::inheriting`.
  std::set<std::string> given{};
};

/// A group of hosts behind one wide-area link, from a [[site]] table.
struct site_options {
  std::string name;
  access_options link;
};

/// The user's description of the simulated network: the tables [network],
/// [[host]] and [[site]]. Planning builds the network model from it.
/// network_options.cpp documents each key.
struct network_options {
  std::string uplink = "unlimited";
  std::string downlink = "unlimited";
  std::chrono::nanoseconds latency{0};
  double packet_loss = 0;
  /// CSV file with the latency, bandwidth and packet loss between pairs of
  /// hosts or sites; empty for none.
  std::string matrix;
  /// The expected SHA-256 of that file.
  file_digest matrix_digest;
  double matrix_bandwidth_scale = 1;
  double matrix_latency_scale = 1;
  host_cost_options costs;
  /// Throughput of one TCP connection.
  std::string connection_rate = "unlimited";
  /// "cubic" or "bbr".
  std::string congestion_control = "cubic";
  /// How connections share a link: "fifo" or "fair".
  std::string queueing = "fifo";
  /// Bytes that a connection can send per round trip.
  int64_t max_window = int64_t{3} << 20;
  /// Parallel TCP connections per pair of hosts.
  int64_t connections = 1;
  std::vector<host_options> hosts;
  std::vector<site_options> sites;

  void visit(scenario_visitor& visitor);

private:
  void describe(option_visitor& visitor);
};

} // namespace caps
