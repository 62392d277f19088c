#pragma once

#include "messages/node_id.hpp"
#include "runtime/cluster/control/placement.hpp"
#include "runtime/cluster/transport/socket.hpp"

#include <chrono>
#include <filesystem>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// A host of a cluster run and its placement constraints.
struct host_entry {
  /// The name in the host's certificate; empty for the head and for an
  /// unlisted host.
  std::string name;
  /// The ssh destination; defaults to `name`.
  std::string address;
  /// Number of nodes; unset to share the remaining nodes.
  std::optional<node_id> count;
  /// Explicit node IDs; empty if only the count is given.
  std::vector<node_id> nodes;
  /// Compute threads; 0 uses the number that the host reports.
  size_t threads = 0;
  /// Number of GPUs; unset uses the number that the host reports.
  std::optional<size_t> gpus;
  /// Source location for errors, such as "hosts.toml:4:1".
  std::string place;
  /// Whether any enrolled host that is not listed may take this entry.
  bool is_unlisted = false;
  /// Whether the run starts without this host.
  bool is_late = false;
};

/// The term of a head that was elected (`--rendezvous`). Each newly elected
/// head has a higher number.
struct head_term {
  /// 0 without an election.
  int64_t number = 0;
  /// Publishes the address that the head listens on; may be empty.
  std::function<void(const endpoint&)> announce;
};

/// The configuration of a cluster run, as read from a hosts file.
struct hosts_file {
  /// The head's listen address.
  endpoint listen;
  /// The directory with the head's key and certificates.
  std::filesystem::path identity;
  /// How long the head waits for the hosts.
  std::chrono::nanoseconds join_timeout = std::chrono::seconds{60};
  /// Placement on the head's own host; unset if it runs no nodes.
  std::optional<host_entry> head = host_entry{};
  std::vector<host_entry> hosts;
  /// Number of hosts beyond the listed ones that `max_hosts` leaves room for.
  size_t unlisted = 0;
  /// Number of connected hosts, besides the head, with which the run starts;
  /// unset to wait for all listed ones.
  std::optional<size_t> min_hosts;
  /// Source location of `min_hosts` or `max_hosts` if the run can start without
  /// a host; otherwise empty.
  std::string late_hosts_key;

  /// Whether the head starts `join` on the hosts, instead of only waiting.
  bool launches_over_ssh = false;
  /// The ssh command, without the destination.
  std::vector<std::string> ssh{"ssh", "-o", "BatchMode=yes"};
  /// Path of this program on the hosts.
  std::string program = "caps_runtime";
  /// Identity directory on the hosts; empty for the default.
  std::string remote_identity;

  /// Set by the election, not by the file.
  head_term term{};

  /// Returns all hosts that run nodes, by process index: the head, the listed
  /// hosts and the unlisted ones.
  std::vector<host_entry> all() const;
};

/// Default port of the head.
inline constexpr uint16_t head_port = 7470;

/// Reads a hosts file (TOML).
/// @throws input_error with the source location if the file is invalid
hosts_file read_hosts_file(const std::filesystem::path& file);

/// Assigns the nodes of a run to hosts, in this order:
///
/// - A host that lists node IDs gets those nodes.
/// - A host that gives a count gets that many.
/// - The other hosts share the rest evenly. If only some of them have GPUs,
///   each host without a GPU gets just one node.
///
/// Hosts with GPUs get training nodes in preference to parameter servers. A
/// host that is absent at the start gets a server only if that cannot be
/// avoided.
/// @param servers IDs of the parameter servers
/// @throws input_error if the constraints cannot be met
placement place_nodes(const std::vector<host_entry>& hosts, node_id nodes,
                      const std::set<node_id>& servers = {});

} // namespace caps
