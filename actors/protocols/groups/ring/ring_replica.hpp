#pragma once

#include "actors/protocols/groups/ring/ring_links.hpp"
#include "actors/protocols/groups/ring/ring_operation.hpp"
#include "actors/protocols/groups/ring/ring_roster.hpp"

#include <cstdint>
#include <functional>
#include <optional>

namespace caps {

/// Makes the nodes of a `ring_group` agree on the model and on their position
/// in the algorithm (the phase, which is the role's pending operations), at the
/// start and after each membership change. The role's computation is paused
/// meanwhile.
///
/// First, each node sends its progress as a `ring_member` and forwards those of
/// the others, until its own returns. All nodes then know which replica is the
/// newest. Second, each outdated node gets one message from its predecessor:
///
///     it lacks only the last result   that result, for its own continuation
///     otherwise                       a copy of the replica and the phase
///
/// The state transfer to a joining node includes the phase, so that node is
/// only outdated if the node that it has copied from is. If no node with the
/// newest replica can continue its phase (`ring_roster::must_start`), the
/// copies have no phase, and all roles start at the step of
/// `ring_roster::source`.
class ring_replica {
public:
  struct callbacks {
    /// Completes the pending operation.
    std::function<void(ring_result)> on_result;
    std::function<void()> on_formed;
  };

  /// @param owner, links, operation must outlive this object
  /// @param operation the group's pending operation, which a copy replaces
  ring_replica(role_base& owner, ring_links& links,
               std::optional<ring_operation>& operation, callbacks listener);

  /// The group forwards the `role_part` hooks of the same names to these
  /// functions.
  bool replaces_start() const;
  void share_phase(state_visitor& visitor);

  /// Enters the first ring of this node.
  void start();

  /// Announces this node to the ring of the current view.
  void enter_ring();

  /// Whether this node is ready for the operations of the current view.
  bool is_formed() const noexcept { return is_formed_; }

  /// Complete only if `is_formed`.
  const ring_roster& roster() const noexcept { return roster_; }

  /// Records that an operation has completed in this ring.
  void count_operation(const ring_result& result);

  /// Frees the last result, once no member can lack it.
  void release_result() { last_result_.reset(); }

  /// Records that the role has done its last step, so that it neither computes
  /// nor restarts any more.
  void close();

  bool is_closed() const noexcept { return is_closed_; }

private:
  /// Where a node continues after a copy.
  struct entry_point {
    int64_t step = 0;
    /// Unset if the role must start.
    std::optional<role_base::phase> phase{};
    std::optional<ring_operation> operation{};
  };

  void assume_roster();
  void receive_member(const event& result);
  void update_successor();
  void receive_update(const event& result);
  void visit_model(state_visitor& visitor);
  void visit_entry_point(state_visitor& visitor, entry_point& entry);
  void leave_phase();
  void catch_up();
  void enter_phase();
  void finish_forming();

  role_base& owner_;
  ring_links& links_;
  std::optional<ring_operation>& operation_;
  callbacks listener_;
  ring_roster roster_;
  replica_version version_;
  /// With elastic membership: the result that led from `previous_` to
  /// `version_`.
  std::optional<ring_result> last_result_;
  replica_version previous_;
  /// Set from a copy until the node has reached its step.
  std::optional<entry_point> entry_;
  bool is_in_phase_ = false;
  bool is_formed_ = false;
  bool is_closed_ = false;
};

} // namespace caps
