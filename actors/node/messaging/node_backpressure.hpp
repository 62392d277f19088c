#pragma once

#include "actors/node/node_actor.hpp"
#include "actors/node/node_parts.hpp"

#include <caf/message.hpp>

#include <optional>
#include <vector>

namespace caps {

/// Makes a node wait while one of its edges is full (see `flow_control`), as a
/// process blocks in `send`.
///
/// The node then gets neither the result of its computation nor its timers, so
/// it starts nothing new. It still handles messages, and so answers requests
/// and probes. To the protocol, the wait is just a slower computation or a late
/// timer. A replay therefore only repeats the recorded order of events, in
/// which an `edge_full` event shows where each wait began.
class node_backpressure {
public:
  /// @param parts must outlive this object
  explicit node_backpressure(node_parts& parts) : parts_(parts) {}

  /// Keeps a `computed` message or a timer for later, if an edge is full.
  /// @returns whether it has
  template <class Message>
  bool hold(const Message& message) {
    if (!must_wait())
      return false;
    held_.push_back(caf::make_message(message));
    return true;
  }

  /// Passes a mark to `flow_control`.
  void handle(const flow_mark& mark);

  /// Whether the node has begun to wait.
  bool is_waiting() const noexcept { return is_recorded_; }

  /// Whether `update` and `release` have nothing to do.
  bool is_idle() const noexcept {
    return held_.empty() && parts_.messenger.flow().is_idle();
  }

  /// Answers the marks of other nodes. Call it after each message.
  /// @param is_computing whether the node has a computation, even a held one
  /// @returns an event for the node to handle, if it has begun to wait
  std::optional<edge_full> update(bool is_computing);

  /// Removes and returns the held messages, unless an edge is still full.
  std::vector<caf::message> release();

  /// The held messages. A run snapshot saves them as pending deliveries.
  const std::vector<caf::message>& held() const noexcept { return held_; }

  void visit_state(state_visitor& visitor);

private:
  /// Whether an edge is full whose receiver is still a neighbor.
  bool must_wait();
  void set_reminder();

  node_parts& parts_;
  std::vector<caf::message> held_;
  /// Whether the current wait has had its `edge_full` event.
  bool is_recorded_ = false;
  bool has_reminder_ = false;
};

} // namespace caps
