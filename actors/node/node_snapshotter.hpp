#pragma once

#include "actors/node/membership/node_membership.hpp"
#include "actors/node/node_parts.hpp"
#include "actors/node/step/node_stepper.hpp"

#include <cstdint>

namespace caps {

/// Saves and restores the complete state of a node.
///
/// On the real clock, training continues during a snapshot, and each node
/// saves itself between two of its events. It sends the coordinator and the
/// evaluator a `snapshot_marker`, which tells them that its earlier reports
/// precede the snapshot. `distributed_snapshot` saves the messages that are in
/// flight between nodes.
class node_snapshotter {
public:
  /// The referenced objects must outlive this one.
  node_snapshotter(node_parts& parts, node_computation& computation,
                   node_stepper& stepper, node_membership& membership)
    : parts_(parts), computation_(computation), stepper_(stepper),
      membership_(membership) {}

  /// Whether no membership change, pause or network partition involves the
  /// node. Only then can it be saved; a launched program never can.
  bool is_settled() const noexcept;

  /// Saves or restores all state needed to resume the node. See
  /// `node::visit_state`.
  void visit_state(state_visitor& visitor);

  /// Saves the node for run snapshot `number`, and sends markers to the
  /// coordinator, the evaluator and any neighbors in other processes.
  void save_and_mark(int64_t number);

  /// Saves the node unless an event has done so. A neighbor's marker also tells
  /// that its edge holds no more messages from before the snapshot.
  void handle_marker(const snapshot_marker& marker);

  /// Call it before a message that may make the node save itself for snapshot
  /// `number`. If that would wait for a gradient, it closes the node's gate
  /// until `save_if_deferred` instead. Waiting would block a thread that other
  /// actors need, and keep the node from saving its weights at a stop.
  /// @returns whether the snapshot is deferred
  bool defer(int64_t number);

  /// Call it when the node's computation has completed.
  void save_if_deferred();

private:
  /// Waits for the pending computation and passes the state to the event sink.
  void save(int64_t number);

  /// Whether [privacy] withholds the node's events and most of its state.
  bool is_withheld() const noexcept;

  /// Replaces `visit_state` if `is_withheld`. A node that is restored from this
  /// state must be started again.
  void visit_released_state(state_visitor& visitor);

  node_parts& parts_;
  node_computation& computation_;
  node_stepper& stepper_;
  node_membership& membership_;
  /// The snapshot that waits for the node's gradient; 0 for none.
  int64_t deferred_ = 0;
};

} // namespace caps
