#pragma once

#include "actors/protocols/collective/ring_channel.hpp"

#include <cstdint>
#include <vector>

namespace caps {

/// Identifies a replica by the last all-reduce that it applied. A ring starts
/// with equal replicas, so equal versions mean identical state.
struct replica_version {
  /// Sum of the ring sizes of all collectives applied.
  int64_t terms = 0;
  /// The view and the lowest node id of the ring of the last one.
  int64_t view = 0;
  int64_t ring = 0;

  bool operator==(const replica_version&) const = default;

  void visit_state(state_visitor& visitor);
};

/// A node's progress when it entered the view.
struct ring_member {
  int64_t id = 0;
  replica_version version{};
  /// The steps before this one need no further all-reduce.
  int64_t next_step = 0;
};

/// Collects the members of a ring. Each node sends its own entry and forwards
/// the others, until its own returns.
class ring_roster {
public:
  explicit ring_roster(ring_channel& channel) : channel_(channel) {}

  /// Discards all entries and announces this node.
  void start(const ring_member& own);

  /// Forwards the entries that have arrived. Returns `is_complete()`.
  bool collect();

  bool is_complete() const noexcept { return is_complete_; }

  // -- these require a complete roster and agree on all nodes -----------------

  int64_t size() const noexcept { return std::ssize(members_); }

  /// This node's distance from the lowest id, along the ring.
  int64_t rank() const;

  int64_t lowest_id() const;

  const ring_member& successor() const { return members_.back(); }

  /// The member whose replica all others copy: the one that has applied the
  /// most terms, and among those the lowest id.
  const ring_member& source() const;

  /// The largest `next_step`.
  int64_t next_step() const;

  void visit_state(state_visitor& visitor);

private:
  ring_channel& channel_;
  /// This node, its predecessor, and so on.
  std::vector<ring_member> members_;
  bool is_complete_ = false;
};

} // namespace caps
