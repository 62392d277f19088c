#pragma once

#include "actors/node/node_membership.hpp"
#include "actors/node/node_parts.hpp"
#include "actors/node/node_stepper.hpp"

#include <cstdint>

namespace caps {

/// Saves and restores the complete state of a node.
///
/// On the real clock, the run cannot be halted for a snapshot. Each node then
/// saves itself before its next event. It sends the coordinator and the
/// evaluator a `snapshot_marker`, which tells them that its earlier reports
/// precede the snapshot. `distributed_snapshot` saves the messages that are in
/// flight between nodes.
class node_snapshotter {
public:
  /// The referenced objects must outlive this one.
  node_snapshotter(node_parts& parts, node_stepper& stepper,
                   node_membership& membership)
    : parts_(parts), stepper_(stepper), membership_(membership) {}

  /// Whether no membership change, pause or network partition involves the
  /// node. Only then can it be saved; a launched program never can.
  bool is_settled() const noexcept;

  /// Saves or restores all state needed to resume the node. See
  /// `node::visit_state`.
  void visit_state(state_visitor& visitor);

  /// Saves the node for run snapshot `number`, and sends markers to the
  /// coordinator, the evaluator and federated neighbors.
  void save_and_mark(int64_t number);

  /// Saves a node that may have no further events: one that is finished,
  /// offline, or part of a federated run.
  void handle_marker(const snapshot_marker& marker);

private:
  /// Waits for the pending computation and passes the state to the event sink.
  void save(int64_t number);

  node_parts& parts_;
  node_stepper& stepper_;
  node_membership& membership_;
};

} // namespace caps
