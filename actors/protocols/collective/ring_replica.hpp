#pragma once

#include "actors/protocols/collective/ring_channel.hpp"
#include "actors/protocols/collective/ring_roster.hpp"

#include <cstdint>

namespace caps {

/// The part of a protocol's state that is identical on all nodes of a ring.
class replicated_state {
public:
  /// Visits that state, except parameters, buffers and the node's optimizer.
  virtual void visit_replicated(state_visitor& visitor) = 0;

protected:
  ~replicated_state() = default;
};

/// Makes a node's replica equal to the others whenever a ring is formed.
///
/// The nodes first collect their versions in a `ring_roster`. Each node whose
/// version differs from that of the roster's source then gets parameters,
/// averaged buffers, optimizer state and `replicated_state` from its
/// predecessor. Without a failure the versions are equal and nothing is copied.
class ring_replica {
public:
  /// The arguments must outlive this object.
  ring_replica(node_context& context, ring_channel& channel,
               replicated_state& state);

  /// Announces this node to the ring of the current view.
  void enter_ring();

  /// Handles the messages that have arrived. Returns `is_synchronized()`.
  /// @throws input_error if the predecessor's state is corrupt
  bool synchronize();

  bool is_synchronized() const noexcept { return is_synchronized_; }

  /// @pre is_synchronized()
  const ring_roster& roster() const noexcept { return roster_; }

  /// The steps before this one need no further all-reduce.
  int64_t next_step() const noexcept { return next_step_; }

  /// Records that the all-reduce of the current step was applied.
  void count_allreduce();

  /// Visits the state that a joining node copies.
  void share_state(state_visitor& visitor);

  void visit_state(state_visitor& visitor);

private:
  void send_copy();
  /// Returns false if the copy has not arrived.
  bool receive_copy();
  void visit_copied(state_visitor& visitor);
  void skip_completed_steps();

  node_context& context_;
  ring_channel& channel_;
  replicated_state& state_;
  ring_roster roster_;
  replica_version version_;
  int64_t next_step_ = 0;
  bool is_synchronized_ = false;
};

} // namespace caps
