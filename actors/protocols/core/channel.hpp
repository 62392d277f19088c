#pragma once

#include "actors/node/edge_changes.hpp"
#include "actors/node/node_context.hpp"
#include "actors/protocols/core/peer_record.hpp"
#include "actors/protocols/core/pending_wait.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// The callbacks through which a `channel` reports messages and failures to its
/// `role_base`, the protocol's code on this node. They run while the channel
/// handles an event.
class channel_listener {
public:
  /// A plain message or a new request has arrived.
  virtual void handle_message(const protocol_message& content) = 0;

  /// A new post has arrived. Throws to refuse it.
  virtual void check_post(const protocol_message& content) = 0;

  /// The channel has stopped waiting for `peer`.
  virtual void handle_loss(node_id peer, const std::string& reason,
                           error_code code) = 0;

  /// A lost peer was heard again.
  virtual void handle_return(node_id peer) = 0;

  /// `peer` has finished training.
  virtual void handle_close(node_id peer) = 0;

  /// The node cannot continue.
  virtual void fail(error_code code, const std::string& text) = 0;

  /// Whether a computation is pending, in which case the node is not
  /// deadlocked.
  virtual bool is_computing() const = 0;

protected:
  ~channel_listener() = default;
};

/// The messaging layer beneath every protocol. Each role has one channel, which
/// removes duplicates, tracks the messages that the node waits for, retransmits
/// lost ones and detects failed peers. There are three kinds of data messages:
///
///     plain     calls a handler at the receiver, and may be lost
///     request   calls a handler exactly once, which sends a reply
///     post      is queued at the receiver until it collects that round
///
/// The waiting side drives recovery. After `communication.timeout` without the
/// awaited message, it sends a probe, which the other channel answers at once:
///
///     the reply or post was sent      "sent"; it is sent again if that answer
///                                     arrives without it
///     the request never arrived       "unknown"; the request is sent again
///     otherwise                       "alive"
///
/// Probes and answers queue behind the data, so a slow transfer is not
/// repeated. A peer counts as lost only if it is silent for
/// `communication.max_missed` further timeouts. A peer that computes for a long
/// time, or itself waits for a dead node, still answers probes and is not lost.
/// Nor is a peer silent while a slow transfer advances (`transfer_watch`).
/// A run without faults or long waits has no probes, acknowledgments or stored
/// copies.
///
/// Probes also detect deadlocks. "Alive" carries the length of the shortest
/// chain of waits from its sender to a node with work pending. In a deadlock,
/// there is no such node, so the length grows with each probe. The run fails
/// once it is well above the number of nodes.
class channel {
public:
  using duration = node_context::duration;

  /// The arguments must outlive this object.
  channel(node_context& node, channel_listener& listener)
    : node_(node), listener_(listener) {}

  // -- sending ----------------------------------------------------------------

  /// Sends a message once.
  void send(node_id to, protocol_message content);

  /// Sends round `content.number` of a kind of posts.
  /// @throws error if reliable rounds do not increase
  void post(node_id to, protocol_message content);

  /// Answers a request; does nothing unless it `is_open`.
  void reply(const request_id& request, protocol_message content);

  /// Whether the request is unanswered, and not known to be canceled.
  bool is_open(const request_id& request) const;

  // -- waiting ----------------------------------------------------------------

  /// Sends the wait's request, if any, and starts waiting for its members.
  /// @param allowance is added to adaptive timeouts of best-effort waits
  wait_id start(pending_wait wait, duration allowance = {});

  /// Ends a wait without its continuation. Ignores one that has ended.
  void cancel(wait_id id);

  void cancel_all();

  /// Cancels the waits whose continuations answer `request`.
  void abandon(const request_id& request);

  /// Returns the pending waits for another node that takes over this node's
  /// pending operations (`role_base::phase`). Timers are copied unchanged. In a
  /// wait for messages, all members count as missing, because they will not
  /// send to the other node.
  std::vector<pending_wait> copy_waits() const;

  /// Replaces all waits by those of another node's `copy_waits`. They keep
  /// their ids, which copied state may refer to.
  void adopt_waits(std::vector<pending_wait> copies);

  /// Removes and returns the wait that completed first, if any.
  std::optional<pending_wait> take_completed();

  /// Schedules a tick if a completed wait has not been taken.
  void wake_if_completed();

  bool is_pending(wait_id id) const { return waits_.contains(id); }

  bool has_waits() const noexcept { return !waits_.empty(); }

  std::vector<waiting> waits() const;

  /// See `protocol::unread_posts`.
  int64_t unread_posts(node_id from) const;

  /// Returns the members of all waits or, while closing, the nodes that owe an
  /// acknowledgment. It may list a node twice.
  std::vector<node_id> awaited_nodes() const;

  // -- peers ------------------------------------------------------------------

  /// Whether the current membership view has an edge to or from `peer`.
  bool is_reachable(node_id peer) const;

  /// Whether `peer` is reachable and neither lost, finished nor about to be
  /// removed. Only such a node is awaited.
  bool is_available(node_id peer) const;

  /// Returns the record of a peer, or null before the first contact.
  const peer_record* find(node_id peer) const;

  /// Declares a peer lost. Returns false if it already was, or has finished.
  bool give_up(node_id peer, const std::string& reason, error_code code);

  // -- events -----------------------------------------------------------------

  /// @throws error if the message is malformed
  void receive(const protocol_message& content);

  /// A slow transfer explains the lack of messages from `peer` up to `until`.
  void postpone_silence(node_id peer, duration until) {
    peers_[peer].silent_from = until;
  }

  /// Handles a `deadline_tick`.
  void tick();

  /// The next view will remove `peer`.
  void stop_waiting_for(node_id peer);

  /// The node has entered a view.
  void enter_view(const edge_changes& changes);

  // -- closing ----------------------------------------------------------------

  /// Cancels all waits. From now on, the channel only serves retransmissions.
  void begin_closing();

  /// Whether all stored messages were acknowledged, or a timeout has passed
  /// since `begin_closing`.
  bool is_drained() const;

  /// Tells `peers`, and the senders of open requests, that the node has
  /// finished. The notice includes the number of data messages sent to each, so
  /// that a receiver can tell whether it has overtaken any.
  void close(const std::vector<node_id>& peers);

  void visit_state(state_visitor& visitor);

private:
  const exchange_plan& plan() const { return node_.communication(); }

  /// Whether a link or a change of the membership view may have lost messages.
  bool may_lose_messages() const {
    return plan().loses_messages || node_.view().value_or(0) > 0;
  }

  // -- implemented in channel.cpp ---------------------------------------------

  void send_control(node_id to, message_purpose purpose, int64_t number = 0,
                    int64_t detail = 0, const std::string& kind = {},
                    uint8_t flags = 0);
  void send_request(const pending_wait& wait, node_id to);
  void add_member(pending_wait& wait, node_id id);
  bool has_post(const pending_wait& wait, node_id from) const;
  void take_posts(pending_wait& wait);
  void answered(pending_wait& wait, node_id member);
  void drop_member(pending_wait& wait, node_id member,
                   const std::string& reason);
  void drop_everywhere(node_id peer, const std::string& reason,
                       bool keeps_persistent);
  void complete_if_done(pending_wait& wait);
  void complete(pending_wait& wait);
  void receive_request(peer_record& peer, const protocol_message& content);
  void receive_reply(const protocol_message& content);
  void receive_post(peer_record& peer, const protocol_message& content);
  void receive_close(node_id from, int64_t data_sent);
  void deliver(const protocol_message& content);

  // -- implemented in channel_timers.cpp --------------------------------------

  void receive_control(peer_record& peer, const protocol_message& content);
  void answer_probe(peer_record& peer, const protocol_message& probe);
  void receive_probe_answer(const protocol_message& answer);
  void retransmit_if_lost(pending_wait& wait, const protocol_message& answer);
  void send_probe(const pending_wait& wait, node_id id);
  int64_t distance_to_work(int64_t of_prober) const;
  void schedule_first_probe(const pending_wait& wait, node_id id,
                            awaited_member& member);
  duration best_effort_timeout(const pending_wait& wait,
                               duration allowance) const;
  duration best_effort_end(const pending_wait& wait) const;
  void sample_lateness(peer_record& peer, const protocol_message& post);
  void check_timers(pending_wait& wait);
  void time_out(pending_wait& wait);
  void probe(pending_wait& wait, node_id id);
  void probe_lost_peers();
  void resend_stored();
  bool is_probed(const pending_wait& wait, node_id id) const;
  duration retry_interval() const;
  void wake_at(duration time);

  node_context& node_;
  channel_listener& listener_;
  std::map<node_id, peer_record> peers_;
  std::map<wait_id, pending_wait> waits_;
  /// Completed waits that have not been taken, oldest first.
  std::vector<wait_id> completed_;
  wait_id last_id_ = 0;
  /// The pending `any_message` wait for each peer that has one.
  std::map<node_id, wait_id> expected_;
  /// Lost peers that owe no message, so only a probe reveals their return.
  std::set<node_id> revivable_;
  duration next_revival_{0};
  /// Start of recent best-effort waits by round, for adaptive timeouts.
  std::map<int64_t, duration> round_starts_;
  /// When a wait last started or a handler was last called.
  duration last_activity_{0};
  /// Times of the scheduled ticks in nanoseconds, the earliest last.
  std::vector<int64_t> ticks_;
  std::optional<duration> closing_since_;
  duration next_resend_{0};
};

} // namespace caps
