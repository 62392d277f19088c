#pragma once

#include "actors/node/protocol.hpp"
#include "actors/protocols/groups/neighbors/neighbor_settings.hpp"
#include "actors/protocols/presets/peer_node.hpp"
#include "models/rules/aggregation.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

// Lets a decentralized algorithm, such as D-SGD, be written as just its message
// and its update rule.

namespace caps {

/// When a peer exchanges messages with its neighbors, relative to the update of
/// its parameters. A `peer_algorithm` chooses this in its traits.
enum class exchange_order : uint8_t {
  /// Update k uses the messages sent after update k - 1, so communication
  /// overlaps with the next gradient computation (as published).
  update_then_exchange,
  /// Update k uses the messages of step k: local step, exchange, update.
  exchange_within_update,
};

/// The properties and requirements of a `peer_algorithm`. A scenario that
/// conflicts with them is refused.
struct peer_traits {
  /// With `update_then_exchange`, messages are sent after `update` and used one
  /// step later, which overlaps communication with the next gradient.
  exchange_order order = exchange_order::exchange_within_update;
  /// The communication modes in which the algorithm is correct, its default
  /// first.
  std::vector<communication_mode> modes{communication_mode::sync,
                                        communication_mode::overlap};
  /// Size of a message in multiples of the parameters, for cost estimates.
  double message_vectors = 1;
  /// Whether all neighbors get the same message, so that it is compressed once.
  bool same_message_to_all = false;
  /// Whether `protocol.compressor` may compress the fields of shape [P].
  bool compressible = true;
  /// Whether neighbors' values enter only through `peer_node::average` and its
  /// variants. Model buffers are then averaged in the same way, and
  /// `protocol.aggregation` can replace the mean with a robust rule.
  bool only_averages = false;
  /// Whether a neighbor is active only in the update that follows its message.
  /// Otherwise its latest message is used again, and averaging with it undoes a
  /// part of the steps taken since.
  bool fresh_messages_only = false;
  /// Whether the algorithm stays correct if a message is lost. If not, edges
  /// that lost messages start over at the next membership change.
  bool tolerates_drops = true;
  bool needs_undirected_graph = false;
  /// Whether the graph must be undirected and without cycles. Membership views
  /// reconnect a tree as a tree.
  bool needs_tree = false;
  /// Whether every edge must exchange in every step.
  bool needs_every_step = false;
  /// Whether the mixing weights have an effect. Compressed messages are then
  /// corrected so that mixing preserves the mean; see `replica_codec`.
  bool uses_mixing = true;
  /// Whether [optimizer] and [lr_schedule] have an effect.
  bool uses_optimizer = true;
  /// Whether communication.dual_relaxation has an effect.
  bool uses_duals = false;
  /// Names a per-node state that accumulates differences to the neighbors, if
  /// these must sum to zero over all nodes. The runtime then keeps that sum
  /// after timeouts; see `peer_node::record_flow`.
  std::string zero_sum{};
  /// -1 if that state holds the negative of the accumulated differences.
  double zero_sum_sign = 1;
};

/// The traits of an algorithm whose `state` named `name` accumulates
/// differences to the neighbors. Stale, lost or compressed messages would
/// change the sum over all nodes.
peer_traits zero_sum_traits(std::string name);

/// Base class of decentralized algorithms. In each step, every node runs
///
///     compute the gradient; local_step; send message(j) to each neighbor j;
///     wait for the neighbors; update
///
/// The runtime does the waiting, timeouts, duplicates, compression, buffer
/// averaging, snapshots and membership changes. One object serves all nodes,
/// from several threads: its members are the options, and everything that
/// changes is declared in `state`. An algorithm with other steps is a `role`
/// with a `neighbor_group`.
class peer_algorithm : public protocol_factory {
public:
  /// @param name the value of `protocol.name`; errors quote it
  explicit peer_algorithm(std::string name) : name_(std::move(name)) {}

  const std::string& name() const noexcept { return name_; }

  /// Declares the keys of [protocol].
  virtual void options(option_visitor&) {}

  virtual peer_traits traits() const { return {}; }

  /// Declares the state.
  virtual std::vector<state_field> state() const { return {}; }

  /// The part of a step before the exchange.
  virtual void local_step(peer_node&) const {}

  /// Returns the message for a neighbor. Its fields and their shapes must be
  /// the same in every call, including one before the first step. To skip a
  /// send, return no fields: the neighbor then learns only that it need not
  /// wait, and its `peer_neighbor::fresh` stays false.
  virtual named_values message(const peer_node& node,
                               const peer_neighbor& to) const = 0;

  /// Called for each message, before the update that uses it. By default, the
  /// message replaces the neighbor's previous one.
  virtual void receive(peer_node&, peer_neighbor& from,
                       named_values message) const {
    from.message = std::move(message);
  }

  /// The part of a step after the exchange.
  virtual void update(peer_node& node) const = 0;

  /// Checks a node's setting before the run, beyond `traits`.
  /// @throws input_error if the algorithm does not support it
  virtual void validate(const node_setting&) const {}

  // -- implemented from the above ---------------------------------------------

  void describe(option_visitor& visitor) override;
  std::unique_ptr<protocol> make(node_context& node) const override;
  std::vector<communication_mode> modes() const final;
  bool tolerates_drops() const final;
  bool elastic_membership() const override { return true; }
  used_settings uses(const exchange_plan& communication) const final;
  round_cost cost(const node_setting& node) const final;
  memory_cost memory(const node_setting& node) const final;
  void check(const node_setting& node) const final;

  replica_options compression() const;
  const aggregation_rule& aggregation() const noexcept { return aggregation_; }

private:
  void check_staleness(const node_setting& node) const;

  std::string name_;
  neighbor_compression compression_;
  aggregation_rule aggregation_;
};

} // namespace caps
