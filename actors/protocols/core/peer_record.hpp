#pragma once

#include "messages/protocol_message.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <vector>

// What a `channel`, a node's messaging layer, keeps for each other node in
// order to drop duplicates, retransmit lost messages and detect failures.

namespace caps {

/// The recent times that a node has waited for one peer's messages, from which
/// `channel` derives adaptive timeouts.
class latency_window {
public:
  using duration = std::chrono::nanoseconds;

  /// Records a wait; zero if the message arrived before it began.
  void add(duration waited);

  bool empty() const noexcept { return samples_.empty(); }

  /// Returns a time that a wait rarely exceeds, from the median and the median
  /// absolute deviation. It is conservative while there are few samples.
  /// @param allowance extra slack, such as the duration of a gradient
  /// @pre !empty()
  duration estimate(duration allowance) const;

  friend auto inspect(auto& f, latency_window& window) {
    return f(window.samples_);
  }

private:
  /// In nanoseconds, oldest first.
  std::vector<int64_t> samples_;
};

/// The posts of one kind between a node and one peer. A post is a message that
/// is queued at the receiver until it collects that round.
struct post_queue {
  /// Arrived and not yet collected, by ascending round.
  std::vector<protocol_message> arrived;
  /// Sent and not yet acknowledged, by ascending round.
  std::vector<protocol_message> stored;
  /// The last reliable rounds that this node has collected and sent.
  int64_t collected = -1;
  int64_t sent = -1;
};

/// A request that the peer has sent to this node.
struct served_request {
  bool is_answered = false;
  bool stores_reply = false;
  /// Holds the reply until it is acknowledged.
  std::vector<protocol_message> reply{};
};

/// What a `channel` knows about one other node.
struct peer_record {
  /// Records a message and returns false if it is a duplicate. A duplicate that
  /// 16 other messages have overtaken counts as new.
  bool is_new(const message_stamp& stamp);

  /// Forgets the requests below `floor`, which the peer no longer awaits.
  void forget_requests(int64_t floor);

  /// Whether this node is known to have answered the peer's request.
  bool has_answered(int64_t number) const;

  /// Whether this node has yet to answer a request of the peer.
  bool has_open_request() const;

  /// Whether any reply or post awaits the peer's acknowledgment.
  bool has_unacknowledged() const;

  /// Returns the stored reply or post that the peer's probe asks for, or null.
  protocol_message* find_stored(const protocol_message& probe);

  /// Forgets the peer's failures and posts, for a new or removed edge. Requests
  /// are kept: their numbers never repeat, so none is executed twice.
  void reset_edge();

  std::array<uint64_t, 16> recent_sequences{};
  uint64_t messages = 0;
  /// Messages to and from the peer, without control messages.
  int64_t data_sent = 0;
  int64_t data_received = 0;
  /// If the peer's `closed` has overtaken data: the `data_received` at which it
  /// takes effect. Otherwise 0.
  int64_t closes_at = 0;
  std::chrono::nanoseconds last_heard{0};
  /// Until this time, a slow transfer explains the lack of messages. It is up
  /// to date only when a timeout is checked; see `transfer_watch`.
  std::chrono::nanoseconds silent_from{0};
  latency_window latencies;
  /// Best-effort waits in a row that have timed out.
  int64_t misses = 0;
  /// The peer was silent for too long, and is not awaited until it is heard
  /// again.
  bool is_lost = false;
  /// The peer has finished training.
  bool is_closed = false;
  /// The next membership view will remove the peer.
  bool is_gone = false;

  std::map<std::string, post_queue, std::less<>> posts;
  /// The peer's requests by number. It awaits none below `requests_floor`.
  std::map<int64_t, served_request> requests;
  int64_t requests_floor = 0;
  /// The forgotten requests above `tracked_after` were answered, except for the
  /// `canceled` ones. Nothing is known about earlier requests, such as those
  /// from before a restart.
  int64_t tracked_after = std::numeric_limits<int64_t>::max();
  std::set<int64_t> canceled;
  /// Numbers of this node's requests that await the peer's reply.
  std::set<int64_t> awaited;
};

auto inspect(auto& f, post_queue& queue) {
  return f(queue.arrived, queue.stored, queue.collected, queue.sent);
}

auto inspect(auto& f, served_request& served) {
  return f(served.is_answered, served.stores_reply, served.reply);
}

auto inspect(auto& f, peer_record& peer) {
  return f(peer.recent_sequences, peer.messages, peer.data_sent,
           peer.data_received, peer.closes_at, peer.last_heard,
           peer.silent_from, peer.latencies, peer.misses, peer.is_lost,
           peer.is_closed, peer.is_gone, peer.posts, peer.requests,
           peer.requests_floor, peer.tracked_after, peer.canceled,
           peer.awaited);
}

} // namespace caps
