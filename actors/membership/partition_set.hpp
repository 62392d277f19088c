#pragma once

#include "messages/node_id.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace caps {

/// A set of nodes cut off from the rest, or one cut edge.
struct network_partition {
  std::vector<node_id> nodes;
  std::optional<std::pair<node_id, node_id>> edge;
  /// Whether it has been detected and is reflected in the edges of the
  /// membership views.
  bool detected = false;

  bool separates(node_id a, node_id b) const;

  /// Formats a log line such as "nodes 1 and 2 have lost contact with each
  /// other", for the `phrase` "lost contact".
  std::string describe(std::string_view phrase) const;
};

/// Tracks injected network partitions for the membership actor. Partitions may
/// overlap.
class partition_set {
public:
  /// Starts a partition and returns its id.
  int64_t add(network_partition partition);

  /// Marks a partition as detected. Returns it, or null if it has healed.
  const network_partition* detect(int64_t id);

  /// Ends a partition. Returns it, unless it has already healed.
  std::optional<network_partition> heal(int64_t id);

  /// The id of the oldest active partition, if any.
  std::optional<int64_t> oldest() const;

  /// Whether an active partition separates the nodes.
  bool separates(node_id a, node_id b) const;

  /// Like `separates`, for detected partitions only.
  bool detected_between(node_id a, node_id b) const;

  /// Remembers, until `clear_drops`, a partition that healed undetected.
  void record_drops(const network_partition& partition) {
    undetected_.push_back(partition);
  }

  /// Whether such a partition may have dropped messages between the nodes.
  /// The next view then resets their edge, unless the protocol tolerates drops.
  bool dropped_messages(node_id a, node_id b) const;

  void clear_drops() { undetected_.clear(); }

  /// Whether no partition is active or awaits a view.
  bool empty() const noexcept { return active_.empty() && undetected_.empty(); }

  /// The id that `add` returns next, which is all the state of an empty set.
  int64_t& next_id() noexcept { return next_id_; }

private:
  std::map<int64_t, network_partition> active_;
  std::vector<network_partition> undetected_;
  int64_t next_id_ = 0;
};

} // namespace caps
