// The messaging layer beneath every protocol. It delivers plain messages,
// requests with their replies, and posts, which are queued at the receiver
// until it collects their round. It drops duplicates and tracks each wait: an
// operation that ends when its members, the awaited nodes, have answered. A
// view is a numbered list of the live nodes. Timeouts and probes are in
// channel_timers.cpp.

#include "actors/protocols/core/channel.hpp"

#include "actors/node/membership/view_tracker.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace caps {

namespace {

template <class T>
void append_all(std::vector<T>& to, const std::vector<T>& more) {
  to.insert(to.end(), more.begin(), more.end());
}

/// Whether a new view has kept the edge with `id`. A view may also reset an
/// edge, which both ends then treat as a new one.
bool keeps_edge(const node_context& node, const edge_changes& changes,
                node_id id) {
  const auto& in = node.in_neighbors();
  auto sender = std::ranges::lower_bound(in, id, {}, &neighbor::id);
  if (sender != in.end() && sender->id == id)
    return changes.in[static_cast<size_t>(sender - in.begin())].has_value();
  const auto& out = node.out_neighbors();
  auto i = std::ranges::lower_bound(out, id);
  return i != out.end() && *i == id
         && changes.out[static_cast<size_t>(i - out.begin())].has_value();
}

} // namespace

// -- sending ------------------------------------------------------------------

void channel::send(node_id to, protocol_message content) {
  auto is_data = !content.is_control();
  node_.send(to, std::move(content));
  if (is_data)
    ++peers_[to].data_sent;
}

void channel::send_control(node_id to, message_purpose purpose, int64_t number,
                           int64_t detail, const std::string& kind,
                           uint8_t flags) {
  if (is_reachable(to))
    send(to, {.purpose = purpose,
              .flags = flags,
              .kind = kind,
              .number = number,
              .detail = detail});
}

void channel::post(node_id to, protocol_message content) {
  content.purpose = message_purpose::post;
  if (!content.has(protocol_message::best_effort)) {
    auto& queue = peers_[to].posts[content.kind];
    if (content.number <= queue.sent)
      throw error(fmt::format("cannot post round {} of '{}' to node {} after "
                              "round {}; rounds must increase",
                              content.number, content.kind, to, queue.sent));
    queue.sent = content.number;
    // Only a lossy network needs a copy for retransmission.
    if (plan().loses_messages) {
      content.flags |= protocol_message::stored;
      queue.stored.push_back(content);
    }
  }
  send(to, std::move(content));
}

bool channel::is_open(const request_id& request) const {
  auto peer = find(request.from);
  if (peer == nullptr)
    return false;
  auto i = peer->requests.find(request.number);
  return i != peer->requests.end() && !i->second.is_answered;
}

void channel::reply(const request_id& request, protocol_message content) {
  if (!is_open(request))
    return;
  auto& served = peers_[request.from].requests[request.number];
  served.is_answered = true;
  content.purpose = message_purpose::reply;
  content.number = request.number;
  if (plan().loses_messages)
    content.flags |= protocol_message::stored;
  if (served.stores_reply || plan().loses_messages)
    served.reply = {content};
  if (is_reachable(request.from))
    send(request.from, std::move(content));
}

void channel::send_request(const pending_wait& wait, node_id to) {
  auto content = wait.request;
  const auto& own = wait.members.at(to).request;
  append_all(content.body.tensors, own.tensors);
  append_all(content.body.scalars, own.scalars);
  append_all(content.body.compressed, own.compressed);
  append_all(content.body.attachments, own.attachments);
  // Name the oldest request that is still awaited, so that the receiver can
  // forget the earlier ones.
  content.detail = *peers_[to].awaited.begin();
  send(to, std::move(content));
}

// -- waiting ------------------------------------------------------------------

wait_id channel::start(pending_wait fresh, duration allowance) {
  // A restarted node must not repeat the numbers of its earlier requests.
  constexpr auto ids_per_view
    = static_cast<int64_t>(view_tracker::sequences_per_view);
  last_id_ = std::max(last_id_, node_.view().value_or(0) * ids_per_view) + 1;
  auto& wait = waits_.emplace(last_id_, std::move(fresh)).first->second;
  wait.id = last_id_;
  wait.since = last_activity_ = node_.now();
  auto may_repeat
    = plan().loses_messages || (wait.options.persistent && node_.view());
  if (wait.awaits_replies()) {
    wait.request.purpose = message_purpose::request;
    wait.request.number = wait.id;
    // Do not use `may_repeat` here: a message must be the same with and without
    // elastic membership.
    if (plan().loses_messages || wait.options.persistent)
      wait.request.flags |= protocol_message::store_reply;
  }
  // Send the requests. Then release their tensors, unless they may have to be
  // sent again.
  for (auto i = wait.members.begin(); i != wait.members.end();)
    add_member(wait, i++->first); // it may be removed
  if (!may_repeat) {
    wait.request.body = {};
    for (auto& [id, member] : wait.members)
      member.request = {};
  }
  // The wait ends at its deadline or, if it is best-effort, at the timeout.
  if (wait.options.deadline)
    wait.ends = wait.since + *wait.options.deadline;
  if (wait.options.best_effort && plan().adaptive) {
    round_starts_[wait.round] = wait.since;
    if (constexpr size_t rounds_max = 32; round_starts_.size() > rounds_max)
      round_starts_.erase(round_starts_.begin());
  }
  if (wait.options.best_effort && !wait.members.empty()) {
    wait.timeout = best_effort_timeout(wait, allowance);
    wait.ends = best_effort_end(wait);
  }
  complete_if_done(wait);
  if (wait.ends && !wait.is_complete)
    wake_at(*wait.ends);
  probe_lost_peers();
  return wait.id;
}

void channel::add_member(pending_wait& wait, node_id id) {
  if (!is_reachable(id) && (id < 0 || id >= node_.nodes()))
    throw error(fmt::format("there is no node {}; the ids are 0 to {}, and "
                            "servers have the last ones",
                            id, node_.nodes() - 1));
  if (!is_reachable(id) && !node_.view())
    throw error(fmt::format("node {} is not a neighbor of node {}; its "
                            "[topology] needs an edge between them",
                            id, node_.id()));
  auto& peer = peers_[id];
  // Do not wait for a post that has already arrived, or for a node that cannot
  // answer.
  if (wait.awaits == pending_wait::type::posts && has_post(wait, id)) {
    ++wait.answers;
    wait.members.erase(id);
    return;
  }
  if (auto is_offline = node_.now() >= wait.offline_time(id);
      is_offline
      || (!is_available(id) && (!wait.options.persistent || peer.is_closed))) {
    wait.failure = is_offline       ? "the client is offline"
                   : peer.is_closed ? "it has finished"
                                    : "it is unreachable";
    wait.missing.push_back(id);
    wait.members.erase(id);
    return;
  }
  if (wait.awaits_replies()) {
    peer.awaited.insert(wait.id);
    if (is_reachable(id))
      send_request(wait, id);
  } else if (wait.awaits == pending_wait::type::any_message) {
    cancel(std::exchange(expected_[id], wait.id));
  }
  wait.members.at(id).received_before = peer.data_received;
  if (!wait.options.best_effort)
    schedule_first_probe(wait, id, wait.members.at(id));
  if (wait.offline_at.contains(id))
    wake_at(wait.offline_time(id));
}

bool channel::has_post(const pending_wait& wait, node_id from) const {
  const auto& posts = peers_.at(from).posts;
  auto queue = posts.find(wait.kind);
  if (queue == posts.end())
    return false;
  // Where messages can be lost, a later one means that waiting is futile.
  auto accepts_later = wait.options.best_effort && may_lose_messages();
  return std::ranges::any_of(queue->second.arrived, [&](const auto& post) {
    return post.number == wait.round
           || (accepts_later && post.number > wait.round);
  });
}

/// Moves the queued posts up to the wait's round into the wait. A best-effort
/// wait gets all of them, and a reliable one only those of its own round.
void channel::take_posts(pending_wait& wait) {
  for (auto& [id, peer] : peers_) {
    auto found = peer.posts.find(wait.kind);
    if (found == peer.posts.end())
      continue;
    auto& queue = found->second;
    auto& posts = queue.arrived;
    auto end = wait.options.takes_later_rounds
                 ? posts.end()
                 : std::ranges::upper_bound(posts, wait.round, {},
                                            &protocol_message::number);
    if (wait.options.best_effort) {
      std::move(posts.begin(), end, std::back_inserter(wait.received));
    } else if (end != posts.begin()) {
      // Outdated posts are acknowledged too, or their sender could not finish.
      auto& last = *std::prev(end);
      queue.collected = last.number;
      if (last.has(protocol_message::stored))
        send_control(id, message_purpose::acknowledge_post, last.number,
                     /*detail=*/0, wait.kind);
      if (last.number == wait.round)
        wait.received.push_back(std::move(last));
    }
    posts.erase(posts.begin(), end);
  }
}

void channel::answered(pending_wait& wait, node_id member) {
  auto& peer = peers_[member];
  if (wait.awaits != pending_wait::type::any_message
      && !wait.options.best_effort && plan().adaptive)
    peer.latencies.add(node_.now() - wait.since);
  peer.awaited.erase(wait.id);
  wait.members.erase(member);
  ++wait.answers;
  complete_if_done(wait);
  // This member's transfer may be all that has kept the wait from timing out.
  if (wait.options.best_effort && !wait.is_complete
      && wait.ends > wait.since + wait.timeout) {
    wait.ends = best_effort_end(wait);
    wake_at(std::max(*wait.ends, node_.now()));
  }
}

void channel::drop_member(pending_wait& wait, node_id member,
                          const std::string& reason) {
  if (wait.members.erase(member) == 0)
    return;
  peers_[member].awaited.erase(wait.id);
  wait.missing.push_back(member);
  wait.failure = reason;
  // Without this member, nothing can come of a required wait.
  if (wait.options.required)
    complete(wait);
  else
    complete_if_done(wait);
}

void channel::drop_everywhere(node_id peer, const std::string& reason,
                              bool keeps_persistent) {
  for (auto& [id, wait] : waits_)
    if (!keeps_persistent || !wait.options.persistent)
      drop_member(wait, peer, reason);
}

void channel::complete_if_done(pending_wait& wait) {
  auto& options = wait.options;
  auto has_quorum = options.quorum > 0 && wait.answers >= options.quorum;
  if (wait.awaits == pending_wait::type::timer)
    return;
  if (wait.members.empty() || (has_quorum && options.grace.count() == 0))
    return complete(wait);
  if (!has_quorum)
    return;
  // The grace time brings the deadline forward. Later answers do not move it.
  auto end = node_.now() + options.grace;
  options.deadline
    = std::min(options.deadline.value_or(duration::max()), end - wait.since);
  wait.ends = std::min(wait.ends.value_or(end), end);
  wake_at(*wait.ends);
}

void channel::complete(pending_wait& wait) {
  if (std::exchange(wait.is_complete, true))
    return;
  for (const auto& [id, member] : std::exchange(wait.members, {})) {
    peers_[id].awaited.erase(wait.id);
    wait.missing.push_back(id);
  }
  completed_.push_back(wait.id);
}

void channel::cancel(wait_id id) {
  auto wait = waits_.extract(id);
  if (wait.empty())
    return;
  for (const auto& [member, state] : wait.mapped().members)
    peers_[member].awaited.erase(id);
  if (wait.mapped().is_complete)
    std::erase(completed_, id);
}

void channel::cancel_all() {
  while (!waits_.empty())
    cancel(waits_.begin()->first);
  expected_.clear();
}

void channel::abandon(const request_id& request) {
  for (auto i = waits_.begin(); i != waits_.end();) {
    const auto& [id, wait] = *i++;
    if (wait.then.request.from == request.from
        && wait.then.request.number == request.number)
      cancel(id);
  }
}

std::vector<pending_wait> channel::copy_waits() const {
  std::vector<pending_wait> copies;
  for (const auto& [id, wait] : waits_) {
    auto& copy = copies.emplace_back(wait);
    for (const auto& [member, state] : std::exchange(copy.members, {}))
      copy.missing.push_back(member);
    for (const auto& answer : std::exchange(copy.received, {}))
      copy.missing.push_back(answer.stamp.source);
    copy.request = {};
    copy.answers = 0;
    copy.is_complete = false;
    copy.failure
      = fmt::format("the wait is a copy from node {}, so it must not "
                    "be required",
                    node_.id());
  }
  return copies;
}

void channel::adopt_waits(std::vector<pending_wait> copies) {
  cancel_all();
  for (auto& copy : copies) {
    auto& wait = waits_[copy.id];
    wait = std::move(copy);
    last_id_ = std::max(last_id_, wait.id);
    if (wait.awaits == pending_wait::type::timer)
      wake_at(wait.ends.value());
    else
      complete(wait);
  }
}

std::optional<pending_wait> channel::take_completed() {
  if (completed_.empty())
    return std::nullopt;
  auto wait = std::move(waits_.extract(completed_.front()).mapped());
  completed_.erase(completed_.begin());
  if (wait.awaits == pending_wait::type::posts)
    take_posts(wait);
  else // the order of arrival must not affect results
    std::ranges::sort(wait.received, {},
                      [](const auto& reply) { return reply.stamp.source; });
  std::ranges::sort(wait.missing);
  return wait;
}

void channel::wake_if_completed() {
  if (!completed_.empty() || closing_since_)
    wake_at(node_.now());
}

std::vector<waiting> channel::waits() const {
  std::vector<waiting> result;
  for (const auto& [id, wait] : waits_)
    for (const auto& [member, state] : wait.members)
      result.push_back({member, wait.describe(), wait.since});
  return result;
}

int64_t channel::unread_posts(node_id from) const {
  auto is_working = listener_.is_computing();
  for (const auto& [id, wait] : waits_) {
    if (wait.members.contains(from))
      return 0;
    is_working = is_working || wait.awaits == pending_wait::type::timer;
  }
  int64_t result = 0;
  if (auto peer = find(from); peer != nullptr && is_working)
    for (const auto& [kind, queue] : peer->posts)
      result += std::ssize(queue.arrived);
  return result;
}

std::vector<node_id> channel::awaited_nodes() const {
  std::vector<node_id> result;
  for (const auto& [id, wait] : waits_)
    for (const auto& [member, state] : wait.members)
      result.push_back(member);
  if (closing_since_)
    for (const auto& [id, peer] : peers_)
      if (is_available(id) && peer.has_unacknowledged())
        result.push_back(id);
  return result;
}

// -- peers --------------------------------------------------------------------

bool channel::is_reachable(node_id peer) const {
  return std::ranges::binary_search(node_.out_neighbors(), peer)
         || has_neighbor(node_.in_neighbors(), peer);
}

bool channel::is_available(node_id peer) const {
  auto known = find(peer);
  return is_reachable(peer)
         && (known == nullptr
             || !(known->is_lost || known->is_closed || known->is_gone));
}

const peer_record* channel::find(node_id peer) const {
  auto i = peers_.find(peer);
  return i != peers_.end() ? &i->second : nullptr;
}

bool channel::give_up(node_id id, const std::string& reason, error_code code) {
  auto& peer = peers_[id];
  if (peer.is_closed || std::exchange(peer.is_lost, true))
    return false;
  // A required wait reports the loss as the failure of the run.
  auto is_fatal = std::ranges::any_of(waits_, [id](const auto& wait) {
    return wait.second.options.required && wait.second.members.contains(id);
  });
  if (!peer.awaited.empty()) {
    revivable_.insert(id);
    next_revival_ = std::max(next_revival_, node_.now());
  }
  drop_everywhere(id, reason, /*keeps_persistent=*/false);
  if (!is_fatal)
    listener_.handle_loss(id, reason, code);
  return true;
}

void channel::stop_waiting_for(node_id peer) {
  if (!is_reachable(peer))
    return;
  peers_[peer].is_gone = true;
  drop_everywhere(peer, "it has left the membership view",
                  /*keeps_persistent=*/true);
}

void channel::enter_view(const edge_changes& changes) {
  for (auto& [id, peer] : peers_) {
    auto was_gone = std::exchange(peer.is_gone, false);
    // A removed or reset edge ends all waits on it, except persistent ones,
    // which wait for the peer's return.
    auto is_kept = keeps_edge(node_, changes, id);
    if (!is_kept) {
      peer.reset_edge();
      revivable_.erase(id);
      drop_everywhere(id, "its edge was removed or reset",
                      /*keeps_persistent=*/true);
    }
    if ((is_kept && !was_gone) || !is_reachable(id))
      continue;
    // The peer is back, and may have missed the requests of the remaining
    // waits.
    for (auto& [number, wait] : waits_) {
      if (!wait.members.contains(id) || wait.options.best_effort)
        continue;
      if (wait.awaits_replies())
        send_request(wait, id);
      schedule_first_probe(wait, id, wait.members.at(id));
    }
  }
}

// -- receiving ----------------------------------------------------------------

void channel::receive(const protocol_message& content) {
  auto from = content.stamp.source;
  if (!is_reachable(from) && !content.has(protocol_message::outlives_edge)) {
    listener_.fail(
      error_code::unknown_sender,
      fmt::format(
        "node {} received a message from node {}, which is not its neighbor",
        node_.id(), from));
    return;
  }
  auto& peer = peers_[from];
  if (!peer.is_new(content.stamp))
    return;
  // A probe is no sign that this node's messages reach the peer.
  if (content.is_control() && content.purpose <= message_purpose::probe)
    return receive_control(peer, content);
  // Any other message shows that the peer is alive.
  peer.last_heard = node_.now();
  peer.misses = 0;
  if (std::exchange(peer.is_lost, false)) {
    revivable_.erase(from);
    listener_.handle_return(from);
  }
  if (content.is_control())
    return receive_control(peer, content);
  if (content.purpose == message_purpose::request)
    receive_request(peer, content);
  else if (content.purpose == message_purpose::reply)
    receive_reply(content);
  else if (content.purpose == message_purpose::post)
    receive_post(peer, content);
  else
    deliver(content);
  // This may be the last message that the peer's closing notice has overtaken.
  if (++peer.data_received == peer.closes_at)
    receive_close(from, peer.closes_at);
}

void channel::receive_close(node_id from, int64_t data_sent) {
  auto& peer = peers_[from];
  // The notice has overtaken data. Postpone it until that data has arrived,
  // unless message loss or a view change may have dropped the data.
  if (peer.data_received < data_sent && !may_lose_messages()) {
    peer.closes_at = data_sent;
    return;
  }
  peer.is_closed = true;
  drop_everywhere(from, "it has finished", /*keeps_persistent=*/false);
  listener_.handle_close(from);
}

void channel::deliver(const protocol_message& content) {
  last_activity_ = node_.now();
  if (auto i = expected_.find(content.stamp.source); i != expected_.end()) {
    cancel(i->second);
    expected_.erase(i);
  }
  listener_.handle_message(content);
}

void channel::receive_request(peer_record& peer,
                              const protocol_message& content) {
  // Forget the requests that the sender no longer awaits, and ignore late
  // copies of them.
  peer.forget_requests(content.detail);
  if (content.number < peer.requests_floor)
    return;
  // Run the handler only once. A repeated request gets the stored reply.
  auto [served, is_first] = peer.requests.try_emplace(content.number);
  if (is_first) {
    if (peer.tracked_after == std::numeric_limits<int64_t>::max())
      peer.tracked_after = content.number - 1;
    served->second.stores_reply
      = content.has(protocol_message::store_reply) && node_.view().has_value();
    deliver(content);
  } else if (!served->second.reply.empty()) {
    send(content.stamp.source, served->second.reply.front());
  }
}

void channel::receive_reply(const protocol_message& content) {
  auto from = content.stamp.source;
  if (content.has(protocol_message::stored))
    send_control(from, message_purpose::acknowledge_reply, content.number);
  auto i = waits_.find(content.number);
  // Other replies are repeated, or come after the quorum or deadline, or their
  // sender has gone offline meanwhile.
  if (i == waits_.end() || !i->second.awaits_replies()
      || !i->second.members.contains(from)
      || node_.now() >= i->second.offline_time(from))
    return;
  i->second.received.push_back(content);
  answered(i->second, from);
}

void channel::receive_post(peer_record& peer, const protocol_message& content) {
  auto from = content.stamp.source;
  auto& queue = peer.posts[content.kind];
  auto later = std::ranges::upper_bound(queue.arrived, content.number, {},
                                        &protocol_message::number);
  // Drop a second copy of a reliable post. If it was already collected, the
  // acknowledgment may have been lost, so repeat that.
  if (content.has(protocol_message::best_effort)) {
    sample_lateness(peer, content);
  } else if (content.number <= queue.collected) {
    send_control(from, message_purpose::acknowledge_post, queue.collected,
                 /*detail=*/0, content.kind);
    return;
  } else if (later != queue.arrived.begin()
             && std::prev(later)->number == content.number) {
    return;
  }
  listener_.check_post(content);
  queue.arrived.insert(later, content);
  for (auto& [id, wait] : waits_)
    if (wait.awaits == pending_wait::type::posts && wait.kind == content.kind
        && wait.members.contains(from) && has_post(wait, from))
      answered(wait, from);
}

// -- closing ------------------------------------------------------------------

void channel::begin_closing() {
  cancel_all();
  closing_since_ = node_.now();
  next_resend_ = node_.now() + retry_interval();
  if (plan().loses_messages)
    wake_at(next_resend_);
}

bool channel::is_drained() const {
  return node_.now() >= *closing_since_ + plan().timeout
         || awaited_nodes().empty();
}

void channel::close(const std::vector<node_id>& peers) {
  std::set<node_id> receivers{peers.begin(), peers.end()};
  for (const auto& [id, peer] : peers_)
    if (peer.has_open_request())
      receivers.insert(id);
  for (auto id : receivers)
    if (auto peer = find(id); peer == nullptr || !peer->is_closed)
      send_control(id, message_purpose::closed,
                   peer != nullptr ? peer->data_sent : 0);
}

// -- snapshots ----------------------------------------------------------------

void channel::visit_state(state_visitor& visitor) {
  // Most clients of a large federated run are never called.
  auto is_used = !peers_.empty() || last_id_ > 0 || closing_since_;
  visit_value(visitor, "is_used", is_used);
  if (!is_used)
    return;
  node_.visit_serialized(visitor, "peers", peers_);
  visit_map(visitor, "waits", waits_,
            [&](pending_wait& wait) { wait.visit_state(visitor, node_); });
  visitor.integers("completed", completed_);
  visit_value(visitor, "last_id", last_id_);
  node_.visit_serialized(visitor, "expected", expected_);
  node_.visit_serialized(visitor, "revivable", revivable_);
  visit_value(visitor, "next_revival", next_revival_);
  visit_map(visitor, "round_starts", round_starts_,
            [&](duration& time) { visit_value(visitor, "time", time); });
  visit_value(visitor, "last_activity", last_activity_);
  visitor.integers("ticks", ticks_);
  visit_value(visitor, "closing_since", closing_since_);
  visit_value(visitor, "next_resend", next_resend_);
  // A snapshot may be corrupt, so check the invariants that lookups rely on.
  std::vector<wait_id> expected_complete;
  for (const auto& [id, wait] : waits_) {
    auto is_known = [&](const auto& member) {
      auto peer = find(member.first);
      return peer != nullptr
             && (!wait.awaits_replies() || peer->awaited.contains(wait.id));
    };
    if (id != wait.id || id > last_id_
        || !std::ranges::all_of(wait.members, is_known))
      throw input_error("invalid snapshot: a pending operation is corrupt");
    if (wait.is_complete)
      expected_complete.push_back(id);
  }
  if (!std::ranges::is_permutation(completed_, expected_complete))
    throw input_error("invalid snapshot: a completed operation is unknown");
}

} // namespace caps
