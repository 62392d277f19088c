#pragma once

#include "actors/protocols/core/named_values.hpp"

#include <cstdint>
#include <vector>

// What the nodes of a ring tell each other after a membership change (a new
// view), in order to find the newest copy (replica) of the model. A phase is a
// role's set of pending operations.

namespace caps {

/// Identifies a replica by the last operation that it applied. A ring starts
/// with equal replicas, so equal versions mean the same history of results.
struct replica_version {
  /// Sum of the ring sizes of all operations applied.
  int64_t terms = 0;
  /// The view of the last operation, and the lowest node id of its ring.
  int64_t view = 0;
  int64_t ring = 0;

  bool operator==(const replica_version&) const = default;

  void visit_state(state_visitor& visitor);
};

/// A node's progress when it entered the membership view, which it announces to
/// the other nodes of the ring.
struct ring_member {
  enum class activity : uint8_t {
    /// Its role has neither started nor copied the phase of another, so it is
    /// the last choice as a source.
    out_of_phase,
    /// Its role is running, and has no pending operation on the ring.
    between_operations,
    /// It awaits the result of an operation, which its predecessor may have.
    in_operation,
  };

  int64_t id = 0;
  replica_version version{};
  activity stage = activity::out_of_phase;
  /// Whether the node had no contribution to the operation. See
  /// `ring_operation::abstains`.
  bool abstained = false;
  /// Number of out-neighbors. More than 1 at any member means that the view has
  /// the edges of a hierarchical all-reduce or of a butterfly.
  int64_t edges = 1;

  bool is_in_phase() const { return stage != activity::out_of_phase; }

  named_values to_values() const;

  /// @throws error if a field is missing or no count
  static ring_member from_values(const named_values& values);

  void visit_state(state_visitor& visitor);
};

/// The members of a ring and their progress, from which `ring_replica` decides
/// who copies from whom. Each node lists itself first, then its predecessor,
/// and so on backward around the ring.
struct ring_roster {
  std::vector<ring_member> members;

  int64_t size() const noexcept { return std::ssize(members); }

  /// This node's distance from the lowest id, along the ring.
  int64_t rank() const;

  int64_t lowest_id() const;

  /// Whether all members have edges with each other, as a butterfly needs.
  /// False for two, whose ring does the same.
  bool is_complete_graph() const;

  const ring_member& successor() const { return members.back(); }

  /// The member with the newest replica: preferably one that is in phase, then
  /// the one that has applied the most terms, then the lowest id.
  const ring_member& source() const;

  /// Whether no member can contribute to the next operation of the source, so
  /// that all must start their roles.
  bool must_start() const;

  /// Whether a member needs a result or a copy from its predecessor.
  bool is_outdated(const ring_member& member) const;

  void visit_state(state_visitor& visitor);
};

} // namespace caps
