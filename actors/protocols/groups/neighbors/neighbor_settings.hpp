#pragma once

#include "actors/node/protocol.hpp"
#include "actors/protocols/groups/neighbors/replica_codec.hpp"
#include "models/rules/aggregation.hpp"

#include <string_view>

// Options, costs and checks for the factories of protocols that use a
// `neighbor_group`.

namespace caps {

/// Declares the key `consensus_step_size`.
void describe_consensus_step_size(option_visitor& visitor, double& step_size);

/// The keys `compressor`, its options, and `consensus_step_size`.
struct neighbor_compression {
  compressor_choice compressor;
  /// How far a node moves toward its neighbors if messages are compressed
  /// (gamma); 0 derives it from the compressor.
  double consensus_step_size = 0;

  /// @param is_mixed whether `consensus_step_size` applies
  void describe(option_visitor& visitor, bool is_mixed = true);

  /// For `neighbor_options::compression`. Refers to this object.
  replica_options options() const;

  /// Like `options`, for a protocol whose neighbors get different messages.
  replica_options per_edge_options() const;

  /// Adds the memory of compression per edge to `cost`. Both ends keep a
  /// replica: a copy of the sent vector, built from the compressed messages.
  /// @param fields compressed vectors per edge and direction
  memory_cost with_replicas(memory_cost cost, const node_setting& node,
                            double fields) const;
};

/// Returns a node's communication cost per round if each message carries
/// `vectors` parameter vectors.
round_cost exchange_cost(const node_setting& node, double vectors);

/// Throws `input_error` unless every edge exchanges in every step.
void require_every_step(const node_setting& node, std::string_view protocol);

/// Throws `input_error` if the schedule never uses one of the node's edges. A
/// protocol that reuses the last message would keep that edge's initial one.
void require_exchange_on_all_edges(const node_setting& node,
                                   std::string_view protocol);

/// Throws `input_error` if the topology is directed.
void require_undirected(const node_setting& node, std::string_view protocol);

/// Checks every exchange of a peer in one round of the schedule.
/// @throws input_error if it has too few vectors for `rule`
void check_aggregation(const aggregation_rule& rule, const node_setting& node);

/// Returns `modes`, without `async` if `options` has a compressor.
/// @throws input_error if none is left
std::vector<communication_mode>
usable_modes(std::vector<communication_mode> modes,
             const replica_options& options, std::string_view protocol);

/// Accepts options without a compressor. With one in a `neighbor_group`, the
/// factory must not offer `async` mode, and `tolerates_drops` must be false.
/// @throws input_error if a `replica_codec` is unsound in this setting
void check_compression(const replica_options& options, const node_setting& node,
                       std::string_view protocol);

} // namespace caps
