#pragma once

#include "actors/node/protocol.hpp"
#include "models/compression/stream_compressor.hpp"
#include "models/rules/aggregation.hpp"

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Options common to all parameter server protocols. Most are keys of the
/// scenario's [protocol] table. `servers_min`, `supports_compression`,
/// `asynchronous`, `workers_update` and `only_gathers` are set by the protocol
/// itself.
struct parameter_server_options {
  /// Number of servers that the parameters are split across.
  int64_t servers = 1;
  /// The run fails if fewer workers remain. 0 requires all of them, except that
  /// elastic membership may remove workers down to `membership.min_nodes`.
  int64_t min_workers = 0;
  /// Compression of pushed gradients.
  compressor_choice compression{};
  /// Whether servers also compress the parameters they send.
  bool compress_pulls = false;
  /// The lowest value that `servers` accepts; 0 if the protocol can also run
  /// peer-to-peer.
  int64_t servers_min = 1;
  /// Whether the protocol offers the compression options.
  bool supports_compression = true;
  /// Whether each gradient is applied on arrival, without a barrier.
  bool asynchronous = false;
  /// Whether workers take local steps between pushes. They then apply the
  /// scenario's optimizer, instead of the servers.
  bool workers_update = false;
  /// Whether workers never push, because the servers request their values.
  bool only_gathers = false;
  /// Asynchronous protocols only: whether workers share one step budget, so
  /// that faster workers take more steps.
  bool shared_steps = false;
  /// Aggregation weights of the workers: "samples" (of their data), "uniform",
  /// or "count" (the samples or tokens of the current batch).
  std::string weighting = "samples";
  /// Limit on the L2 norm of the aggregate; 0 for none. Needs a single server.
  double max_grad_norm = 0;
  /// Synchronous protocols only; without servers, the rule of the peers.
  aggregation_rule aggregation{};

  void describe(option_visitor& visitor);

  /// Whether each gradient is weighted by its `gradient_ready::count`.
  bool weights_by_count() const { return weighting == "count"; }

  bool needs_whole_tensors() const {
    return compression.factory().needs_whole_tensors();
  }

  /// The setup of the run that these options require.
  server_requirements demand() const {
    return {servers,      asynchronous,   servers > 0 ? min_workers : 0,
            shared_steps, workers_update, compress_pulls};
  }
};

/// Validates the options for a server node.
/// @throws input_error if there are too few workers for `min_workers` or the
///   aggregation rule, or if options conflict
void check(const parameter_server_options& options, const node_setting& node,
           std::string_view protocol);

/// For `protocol_factory::scenario_warnings`: warns if a server applies stale
/// gradients with momentum, which may oscillate instead of converging.
/// @param staleness the server's updates between a worker's pull and its push,
///   if all workers are equally fast
std::vector<std::string>
stale_momentum_warnings(std::string_view protocol, int64_t staleness,
                        const optimizer_setting& optimizer);

/// Unnormalized aggregation weights, indexed by worker id: the shard weights
/// (McMahan et al. 2017), or all ones if `weighting` is "uniform".
std::vector<int64_t> aggregation_weights(const node_context& node,
                                         std::string_view weighting);

/// Returns the scenario settings that parameter server protocols use. They
/// define their own topology, exchange schedule and initialization.
used_settings used_with_servers();

/// Returns a node's communication cost when every worker takes one step.
round_cost parameter_server_cost(const parameter_server_options& options,
                                 const node_setting& node);

/// Returns the memory use of a worker or a server.
/// @param server_vectors parameter-sized state of all servers together, besides
///   the parameters and the workers' messages
memory_cost parameter_server_memory(const parameter_server_options& options,
                                    const node_setting& node,
                                    double server_vectors = 0);

/// The parameter version with which a server replies once training has ended.
constexpr auto final_version = std::numeric_limits<uint64_t>::max();

} // namespace caps
