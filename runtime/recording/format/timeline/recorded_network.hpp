#pragma once

#include "actors/links/link_model.hpp"
#include "actors/network/network_topology.hpp"
#include "actors/node/online_times.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace caps {

struct loaded_scenario;

/// The path that messages take from one node to another.
struct edge_route {
  /// Mean one-way delay in nanoseconds.
  int64_t latency = 0;
  /// Whether the latency varies between messages.
  bool has_jitter = false;
  /// Whether a message can arrive twice.
  bool duplicates = false;
  /// Whether messages cross the simulated network as TCP packets.
  bool uses_network = false;
  double packet_loss = 0;
  /// The limited links that messages and their acknowledgments cross.
  std::vector<link_id> links;
  std::vector<link_id> reverse_links;
  /// The receiving host if it has several nodes, which then share payloads;
  /// otherwise -1.
  int64_t shared_host = -1;
};

/// Rebuilds the network of a recorded run from its scenario, so that the time
/// breakdown knows the latency and links of each message. A fork can change the
/// network, so one object covers the settings from one event on. An edge with a
/// `link.bandwidth` counts as a link.
class recorded_network {
public:
  /// @param after the last event before these settings apply
  /// @throws input_error if a setting, matrix file or trace file is invalid
  recorded_network(const loaded_scenario& settings, const recording_file& file,
                   int64_t after);

  int64_t after() const noexcept { return after_; }

  /// The result stays valid as long as this object.
  /// @pre both nodes exist
  const edge_route& route(node_id from, node_id to);

  /// Returns the latency of the chain of chunks that ends an all-reduce at a
  /// node. On a condensed ring, one message stands for that chain.
  int64_t allreduce_latency(node_id to);

  /// The number of nodes.
  int64_t nodes() const noexcept { return std::ssize(successors_); }

  /// Return the name, and the capacity in bytes per second, of a route's link.
  std::string link_name(link_id link) const;
  double capacity(link_id link) const;

private:
  using edge = std::pair<node_id, node_id>;

  const link_model& model_of(const edge& ends) const;
  edge_route make_route(const edge& ends);

  int64_t after_;
  std::shared_ptr<const network_topology> topology_;
  link_model default_model_;
  /// Each node's first out-neighbor, or else the node itself.
  std::vector<node_id> successors_;
  /// The latency of one lap around the ring, once it is needed.
  std::optional<int64_t> lap_latency_;
  std::map<edge, link_model> models_;
  /// The edges with their own limit; their ids follow those of `topology_`.
  std::vector<edge> limited_edges_;
  std::unordered_map<uint64_t, edge_route> routes_;
};

/// Returns the initial network of a run, and one for each fork that changed it.
/// Needs neither the dataset nor the code that the scenario names.
/// @throws error if the scenario or a file that it names cannot be read
std::vector<recorded_network> read_networks(recording_file& file);

/// Returns when the clients of a federated run were online, which no event
/// records. Returns nothing for other runs, and for those without a trace.
/// @throws error if the scenario or the trace cannot be read
std::optional<online_times> read_availability(recording_file& file);

} // namespace caps
