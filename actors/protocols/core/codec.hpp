#pragma once

#include "actors/node/edge_changes.hpp"
#include "actors/node/protocol.hpp"
#include "actors/protocols/core/continuation.hpp"

#include <vector>

namespace caps {

struct compression_stats;

/// The interface through which a role compresses its messages of one kind. Each
/// message is encoded once, however often it is transmitted, and decoded once,
/// just before a handler gets it.
class codec {
public:
  virtual ~codec() = default;

  /// Returns what to send in place of `values`.
  /// @param to `no_node` if all members of a group get this message
  virtual named_values encode(node_id to, named_values values) = 0;

  /// Restores the values of a received message, or leaves none if it cannot be
  /// used.
  virtual void decode(message& received) = 0;

  /// Whether each receiver needs its own encoding, so that `encode` never gets
  /// `no_node`.
  virtual bool is_per_edge() const { return false; }

  /// Called when the membership changes, to update any state per neighbor.
  virtual void enter_view(const edge_changes&) {}

  /// Called for each gradient, for adaptive compressors.
  virtual void observe(const gradient_ready&) {}

  virtual void add_metrics(std::vector<metric_value>&) const {}

  /// Saves or restores the codec's state for a snapshot.
  virtual void visit_state(state_visitor& visitor) = 0;
};

/// Appends compression statistics as the protocol metrics `bytes_saved`,
/// `skipped_share` (the fraction of each layer's elements that was not sent)
/// and `skip_threshold` (the compressor's current limit for skipping, in
/// percent of unchanged elements). All counts are totals since training
/// started.
void add_metrics(const compression_stats& stats,
                 std::vector<metric_value>& metrics);

} // namespace caps
