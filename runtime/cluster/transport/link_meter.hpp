#pragma once

#include "messages/run_control.hpp"
#include "runtime/cluster/transport/latency_histogram.hpp"

#include <map>
#include <mutex>
#include <utility>

namespace caps {

/// Collects traffic and latency statistics for each node-to-node edge between
/// processes. Control messages are not counted. Thread-safe.
class link_meter {
public:
  /// Records that a message was queued.
  void take(node_id from, node_id to);

  /// Records the start of a transmission; `bytes` excludes deduplicated
  /// payloads, and `retransmissions` is the link's total so far.
  void begin(node_id from, node_id to, size_t bytes, uint64_t retransmissions);

  /// Records that a message left the queue, either sent or discarded.
  void leave(node_id from, node_id to);

  /// Records that a queued message was superseded by a newer one.
  void replace(node_id from, node_id to);

  /// Records a received message and its latency since it was queued.
  void receive(node_id from, node_id to, int64_t nanoseconds);

  /// Appends the cumulative statistics to `result`.
  void add_to(link_report& result) const;

private:
  using edge = std::pair<node_id, node_id>;

  mutable std::mutex mutex_;
  std::map<edge, sent_on_edge> sent_;
  std::map<edge, latency_histogram> latency_;
};

} // namespace caps
