#pragma once

#include "actors/node/messaging/outbox.hpp"
#include "actors/node/node_config.hpp"
#include "messages/types.hpp"

#include <caf/fwd.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

namespace caps {

class state_visitor;

/// Tells when an outgoing edge is full, so that its sender can wait, as it
/// would for a socket's buffer.
///
/// The sender puts a `flow_mark` behind each segment of its messages, and the
/// receiver acknowledges the mark. An edge is full while `window_segments`
/// marks are unacknowledged. A segment has at least the bytes of the model,
/// because a synchronous protocol has a few models in flight.
///
/// Marks queue behind the data, but have no size and no simulated latency, and
/// are never lost. They are not events, so they change nothing in a run whose
/// edges never fill.
class flow_control {
public:
  static constexpr int64_t window_segments = 8;

  /// Gives a window of 4 MiB, the largest send buffer of TCP on Linux.
  static constexpr size_t segment_bytes_min = size_t{512} << 10;

  /// Returns the least size of a segment in a run.
  static size_t segment_bytes(const training_config& training);

  /// The referenced objects must outlive this one.
  flow_control(const training_config& training, node_id id, outbox& links);

  /// Counts a message that was sent. Returns whether it completes a segment.
  /// The caller then passes a mark that is `due` to `handle`.
  bool count(node_id to, size_t bytes);

  /// Sends a mark that is due, takes an acknowledgment, or queues another
  /// node's mark for `answer_marks`. Ignores a malformed mark.
  void handle(flow_mark mark);

  /// Acknowledges the queued marks, unless this node is behind.
  /// @param unread see `protocol::unread_posts`
  void answer_marks(const std::function<int64_t(node_id)>& unread);

  /// Returns the receiver of a full edge; `no_node` if there is none.
  node_id full_edge() const noexcept {
    return full_.empty() ? no_node : *full_.begin();
  }

  /// Whether no edge is full and no mark is queued.
  bool is_idle() const noexcept { return full_.empty() && queued_.empty(); }

  /// Empties the window of an edge whose receiver has left the run.
  void forget(node_id to) { acknowledge(to, windows_[to].marked); }

  /// Sends the last mark of each full edge again, in case it was lost with the
  /// receiver's process.
  void repeat_marks();

  /// Empties all windows, and discards the queued marks.
  void clear();

  void visit_state(state_visitor& visitor, caf::actor_system& system);

private:
  /// The sender's state of one edge.
  struct window {
    /// What was sent since the last mark.
    uint64_t bytes = 0;
    int64_t messages = 0;
    /// The messages in the last segment.
    int64_t segment_messages = 0;
    /// The numbers of the last mark that was sent and acknowledged.
    int64_t marked = 0;
    int64_t acknowledged = 0;

    int64_t in_flight() const noexcept { return marked - acknowledged; }

    friend auto inspect(auto& f, window& x) {
      return f(x.bytes, x.messages, x.segment_messages, x.marked,
               x.acknowledged);
    }
  };

  /// Sends a new or forwarded mark behind the messages to `to`.
  void send_mark(node_id to, flow_mark mark);
  /// Sends an acknowledgment one hop back along the mark's path.
  void send_acknowledgment(flow_mark mark);
  void acknowledge(node_id to, int64_t number);
  /// Returns false if the mark must stay queued.
  bool answer(const flow_mark& mark, int64_t unread);

  node_id id_;
  node_id nodes_;
  size_t segment_bytes_;
  outbox& links_;
  /// By receiver.
  std::map<node_id, window> windows_;
  /// The receivers of the full edges.
  std::set<node_id> full_;
  /// The newest unanswered mark for each sender and origin.
  std::map<std::pair<node_id, node_id>, flow_mark> queued_;
};

} // namespace caps
