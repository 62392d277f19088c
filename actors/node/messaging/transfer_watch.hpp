#pragma once

#include "actors/network/transfer_progress.hpp"
#include "actors/node/messaging/node_backpressure.hpp"
#include "actors/node/node_parts.hpp"
#include "actors/node/step/node_computation.hpp"

#include <caf/fwd.hpp>

#include <chrono>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace caps {

/// Keeps a slow transfer from counting as silence. While a transfer advances,
/// the link tells its receiver, which tells the nodes that it keeps waiting,
/// and timeouts count from the last such `transfer_progress`. A node sends one
///
/// - to the sender of a transfer that it is receiving;
/// - to its neighbors, while it waits for a node that it has a notice about, or
///   while its own messages wait for its device or a full edge;
/// - after such a wait, to each neighbor until its next message to that
///   neighbor, as long as it computes, because that message is late too;
/// - to its neighbors, while it computes for long without sending, if
///   `exchange_plan::waits_for_stragglers`.
///
/// A crashed, paused or partitioned node sends none.
///
/// Notices are no events, so that they do not fill the recording. Only before a
/// timeout may expire does the node tell its protocol about them, in an event
/// that a replay repeats (`take_news`). Times here are those of the clock.
class transfer_watch {
public:
  using duration = std::chrono::nanoseconds;

  /// The arguments must outlive this object.
  transfer_watch(caf::scheduled_actor& self, node_parts& parts,
                 const node_computation& computation,
                 const node_backpressure& backpressure)
    : self_(self), parts_(parts), computation_(computation),
      backpressure_(backpressure) {}

  /// Handles a notice. One about this node itself is the timer of `update`.
  void receive(const transfer_progress& notice);

  /// Sends the notices that are due. Call it after `receive` and each event.
  void update();

  /// Returns the nodes that the next event might time out and that a new notice
  /// has named, each with the time from now until that notice ends. That time
  /// is negative if it has already ended.
  /// @param is_timer whether the next event is a timer
  std::vector<std::pair<node_id, duration>> take_news(bool is_timer);

  void visit_state(state_visitor& visitor);

private:
  /// The last notice about a node.
  struct entry {
    duration until{0};
    node_id hops = 0;
    bool is_new = false;
  };

  duration now() const;
  duration interval() const;
  /// Whether the node is up and has neighbors, and is not being replayed.
  bool is_active() const;
  /// Returns the longest notice about a node that this one waits for.
  entry longest_awaited() const;
  void relay(const entry& cause);
  void announce_work();
  /// Whether the node is computing, and its neighbors are to wait for that.
  bool announces_computations() const;
  /// If the node's computation keeps it quiet for a good part of the timeout,
  /// returns for how long to announce it.
  std::optional<duration> long_computation() const;
  void notify(node_id to, duration lasts, node_id hops) const;

  caf::scheduled_actor& self_;
  node_parts& parts_;
  const node_computation& computation_;
  const node_backpressure& backpressure_;
  std::map<node_id, entry> peers_;
  /// The latest end of any notice received, and of any that was passed on.
  duration received_until_{0};
  duration relayed_until_{0};
  /// Whether the timer of `announce_work` is pending.
  bool has_timer_ = false;
  /// The node's count of sent messages, and since when it is unchanged.
  uint64_t messages_sent_ = 0;
  duration quiet_since_{0};
};

} // namespace caps
