// The part of `channel`, a node's messaging layer, that only faults and long
// waits reach. A best-effort wait just times out. A reliable wait probes the
// nodes that it still awaits (its members), and their answers reveal lost
// messages, failed peers and deadlocks.

#include "actors/protocols/core/channel.hpp"

#include "messages/base/options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <ranges>
#include <utility>

namespace caps {

// -- timers -------------------------------------------------------------------

/// Ensures a tick at or before `time`. All waits share the earliest timer,
/// whose tick schedules the next one. A wait that ends in time therefore rarely
/// costs a timer event.
void channel::wake_at(duration time) {
  if (!ticks_.empty() && ticks_.back() <= time.count())
    return;
  ticks_.push_back(time.count());
  node_.set_timer(std::max(duration::zero(), time - node_.now()));
}

void channel::tick() {
  // The time cannot identify a tick: after a resume, one may come early.
  if (!ticks_.empty())
    ticks_.pop_back();
  if (closing_since_) {
    resend_stored();
    return;
  }
  // Listeners may start and cancel waits meanwhile.
  for (auto i = waits_.begin(); i != waits_.end();) {
    auto id = i->first;
    check_timers(i->second);
    i = waits_.upper_bound(id);
  }
  auto next = duration::max();
  for (const auto& [id, wait] : waits_) {
    if (wait.ends && !wait.is_complete)
      next = std::min(next, *wait.ends);
    for (const auto& [member, state] : wait.members) {
      next = std::min(next, wait.offline_time(member));
      if (state.next_probe < next && is_probed(wait, member))
        next = state.next_probe;
    }
  }
  if (next != duration::max())
    wake_at(next);
}

void channel::check_timers(pending_wait& wait) {
  // A member that goes offline closes its connection, so no timeout is needed.
  for (auto [member, time] : wait.offline_at)
    if (node_.now().count() >= time)
      drop_member(wait, static_cast<node_id>(member), "the client is offline");
  if (wait.is_complete)
    return;
  if (wait.options.best_effort && wait.ends && node_.now() >= *wait.ends)
    wait.ends = best_effort_end(wait);
  if (wait.ends && node_.now() >= *wait.ends) {
    time_out(wait);
    return;
  }
  std::vector<node_id> due;
  for (const auto& [member, state] : wait.members)
    if (node_.now() >= state.next_probe && is_probed(wait, member))
      due.push_back(member);
  auto id = wait.id;
  for (auto member : due)
    if (is_pending(id) && wait.members.contains(member))
      probe(wait, member);
}

// -- best-effort waits --------------------------------------------------------

/// Returns how long a best-effort wait may last. An adaptive timeout is the
/// largest latency estimate among the members. A member without samples is
/// assumed to need four times the largest estimate of any peer.
channel::duration channel::best_effort_timeout(const pending_wait& wait,
                                               duration allowance) const {
  if (!plan().adaptive)
    return plan().timeout;
  duration of_members{0};
  duration of_all{0};
  auto lacks_samples = false;
  for (const auto& [id, peer] : peers_) {
    auto is_member = wait.members.contains(id);
    if (peer.latencies.empty()) {
      lacks_samples = lacks_samples || is_member;
      continue;
    }
    auto estimate = peer.latencies.estimate(allowance);
    of_all = std::max(of_all, estimate);
    if (is_member)
      of_members = std::max(of_members, estimate);
  }
  if (lacks_samples)
    of_members = of_all.count() > 0 ? 4 * of_all : plan().timeout;
  return std::min(of_members, plan().timeout);
}

/// Returns when a best-effort wait ends: once all its members have been silent
/// for its timeout, or at its deadline.
channel::duration channel::best_effort_end(const pending_wait& wait) const {
  auto silent_from = wait.since;
  for (const auto& [id, member] : wait.members) {
    // If a member keeps delivering other messages, the awaited one is lost, and
    // their transfers must not extend the wait forever. One post of each kind
    // and two requests may be ahead of it.
    const auto& peer = peers_.at(id);
    auto others = peer.data_received - member.received_before;
    if (!may_lose_messages() || others <= std::ssize(peer.posts) + 2)
      silent_from = std::max(silent_from, peer.silent_from);
  }
  auto end = silent_from + wait.timeout;
  return wait.options.deadline
           ? std::min(end, wait.since + *wait.options.deadline)
           : end;
}

/// Records how long after the start of its wait a post has arrived. Posts that
/// missed their wait count too, or the adaptive timeout could never grow.
void channel::sample_lateness(peer_record& peer, const protocol_message& post) {
  if (!plan().adaptive)
    return;
  if (auto start = round_starts_.find(post.number);
      start != round_starts_.end())
    peer.latencies.add(node_.now() - start->second);
  else if (round_starts_.empty() || post.number > round_starts_.rbegin()->first)
    peer.latencies.add({});
}

void channel::time_out(pending_wait& wait) {
  auto waited = node_.now() - wait.since;
  auto is_deadline = wait.options.deadline && waited >= *wait.options.deadline;
  // Too few have answered by the deadline: wait on until the minimum is
  // reached.
  if (is_deadline && wait.answers < wait.options.minimum
      && !wait.options.best_effort) {
    wait.options.quorum = wait.options.minimum;
    wait.options.grace = {};
    wait.ends.reset();
    return;
  }
  auto late = std::ranges::to<std::vector>(std::views::keys(wait.members));
  wait.failure = "the deadline has passed";
  complete(wait);
  // A deadline is the protocol's own choice. Only `communication.timeout`
  // counts against the late nodes.
  if (is_deadline)
    return;
  // With a `missed_max` of 0, the first miss ends the run.
  if (plan().missed_max == 0 && !late.empty()) {
    listener_.fail(
      error_code::deadline_passed,
      fmt::format("node {} timed out after {:.3f} s waiting for {} from node "
                  "{}; check that node or increase communication.timeout ({})",
                  node_.id(), to_seconds(waited), wait.describe(), late.front(),
                  to_text(plan().timeout)));
    return;
  }
  for (auto id : late) {
    node_.count_missed(id);
    if (++peers_[id].misses == plan().missed_max)
      give_up(id,
              fmt::format("{} consecutive missed exchanges", plan().missed_max),
              error_code::deadline_passed);
  }
}

// -- probing ------------------------------------------------------------------

bool channel::is_probed(const pending_wait& wait, node_id id) const {
  return !wait.options.best_effort && is_reachable(id)
         && !peers_.at(id).is_gone;
}

/// Returns the longest time between unanswered probes. It is shorter on lossy
/// links, so that many probes must be lost before a live peer is given up.
channel::duration channel::retry_interval() const {
  auto interval = plan().loses_messages ? plan().timeout / 8 : plan().timeout;
  return std::max<duration>(interval, std::chrono::microseconds{1});
}

void channel::schedule_first_probe(const pending_wait& wait, node_id id,
                                   awaited_member& member) {
  auto interval = plan().timeout;
  if (plan().adaptive && wait.awaits != pending_wait::type::any_message) {
    // Without samples, start short: probes are cheap.
    const auto& latencies = peers_[id].latencies;
    auto estimate = latencies.empty() ? interval / 128 : latencies.estimate({});
    interval = std::clamp(estimate + estimate / 2, interval / 16384, interval);
  }
  member.since = node_.now();
  member.probe_interval = interval;
  member.next_probe = member.since + interval;
  member.is_probed = false;
  member.distance = 0;
  member.probe_flags = 0;
  if (is_probed(wait, id))
    wake_at(member.next_probe);
}

void channel::probe(pending_wait& wait, node_id id) {
  auto& member = wait.members.at(id);
  const auto& peer = peers_[id];
  // A slow transfer shows that the peer is alive, so a probe could only reveal
  // a lost message.
  if (peer.silent_from > member.since && !may_lose_messages()
      && node_.now() < peer.silent_from + plan().timeout) {
    member.next_probe = peer.silent_from + plan().timeout;
    member.distance = 0;
    return;
  }
  auto silence
    = node_.now() - std::max({member.since, peer.last_heard, peer.silent_from});
  // The previous probe is unanswered. Give up once the silence is long enough.
  if (std::exchange(member.is_probed, true)) {
    member.distance = 0;
    if (silence / (1 + std::max<int64_t>(1, plan().missed_max))
        >= plan().timeout) {
      auto reason = fmt::format("it has been silent for {:.3f} s and answers "
                                "no probe (communication.timeout is {})",
                                to_seconds(silence), to_text(plan().timeout));
      // A node that has finished answers no probes either. This node cannot
      // tell the causes apart, so the error of the run names all of them.
      if (wait.options.required)
        reason += "; that node has failed, is unreachable, or has finished "
                  "without taking part in this operation";
      if (!give_up(id, reason, error_code::deadline_passed))
        drop_member(wait, id, reason); // it was lost before the wait began
      return;
    }
  }
  // Otherwise probe again, with exponential backoff.
  member.probe_interval = std::min(2 * member.probe_interval, plan().timeout);
  member.next_probe
    = std::max(node_.now(), peer.silent_from)
      + std::clamp<duration>(member.probe_interval,
                             std::chrono::microseconds{1}, retry_interval());
  send_probe(wait, id);
}

void channel::send_probe(const pending_wait& wait, node_id id) {
  const auto& member = wait.members.at(id);
  if (wait.awaits_replies())
    send_control(id, message_purpose::probe_reply, wait.id, member.distance, {},
                 member.probe_flags);
  else if (wait.awaits == pending_wait::type::posts)
    send_control(id, message_purpose::probe_post, wait.round, member.distance,
                 wait.kind, member.probe_flags);
  else
    send_control(id, message_purpose::probe, wait.id, member.distance);
}

/// Probes the peers that were given up while they owed a reply. Nothing else
/// would reveal their return.
void channel::probe_lost_peers() {
  if (revivable_.empty() || node_.now() < next_revival_)
    return;
  next_revival_ = node_.now() + retry_interval();
  for (auto id : revivable_)
    send_control(id, message_purpose::probe);
}

// -- control messages ---------------------------------------------------------

void channel::receive_control(peer_record& peer,
                              const protocol_message& content) {
  auto from = content.stamp.source;
  switch (content.purpose) {
    case message_purpose::probe_reply:
    case message_purpose::probe_post:
    case message_purpose::probe:
      answer_probe(peer, content);
      break;
    case message_purpose::alive:
    case message_purpose::was_sent:
    case message_purpose::unknown_request:
      receive_probe_answer(content);
      break;
    case message_purpose::acknowledge_reply:
      if (auto i = peer.requests.find(content.number); i != peer.requests.end())
        i->second.reply.clear();
      break;
    case message_purpose::acknowledge_post:
      if (auto i = peer.posts.find(content.kind); i != peer.posts.end())
        std::erase_if(i->second.stored, [&](const protocol_message& post) {
          return post.number <= content.number;
        });
      break;
    case message_purpose::closed:
      receive_close(from, content.number);
      break;
    default:
      throw error(fmt::format("malformed message from node {}: unknown purpose "
                              "{}",
                              from, static_cast<int>(content.purpose)));
  }
}

void channel::answer_probe(peer_record& peer, const protocol_message& probe) {
  constexpr auto odd_copy = protocol_message::odd_copy;
  auto from = probe.stamp.source;
  auto stored = peer.find_stored(probe);
  if (stored == nullptr) {
    auto is_unknown = probe.purpose == message_purpose::probe_reply
                      && !peer.requests.contains(probe.number);
    send_control(
      from,
      is_unknown ? message_purpose::unknown_request : message_purpose::alive,
      probe.number, distance_to_work(probe.detail), probe.kind, probe.flags);
  } else if (probe.has(protocol_message::is_missing)
             && probe.has(odd_copy) == stored->has(odd_copy)) {
    // The prober has confirmed that the latest copy is lost. Flip the bit that
    // tells copies apart, so that older probes cause no further copy.
    stored->flags ^= odd_copy;
    send(from, *stored);
  } else {
    // The message may still be in transit. This answer travels behind it, so
    // the prober can tell.
    send_control(from, message_purpose::was_sent, probe.number, /*detail=*/0,
                 probe.kind, stored->flags & odd_copy);
  }
}

/// Returns 0 if this node can make progress by itself, and otherwise one more
/// than the smallest distance among the nodes that it waits for. In a deadlock,
/// no node has 0, so the distances grow with each probe.
int64_t channel::distance_to_work(int64_t of_prober) const {
  if (listener_.is_computing() || closing_since_
      || node_.now() - last_activity_ < plan().timeout)
    return 0;
  std::optional<int64_t> nearest;
  for (const auto& [id, wait] : waits_) {
    if (wait.ends || wait.is_complete)
      return 0;
    for (const auto& [member, state] : wait.members) {
      auto distance = is_probed(wait, member) ? state.distance : 0;
      nearest = std::min(nearest.value_or(distance), distance);
    }
  }
  // A node that waits for nothing stays idle unless a message wakes it.
  return std::clamp<int64_t>(nearest.value_or(of_prober), 0,
                             std::numeric_limits<node_id>::max())
         + 1;
}

void channel::receive_probe_answer(const protocol_message& content) {
  // A margin against false deadlock reports: an idle node may be about to get a
  // message from a third node.
  constexpr int64_t spare_probes = 64;
  auto from = content.stamp.source;
  for (auto& [id, wait] : waits_) {
    auto is_probed_wait
      = wait.awaits == pending_wait::type::posts
          ? wait.kind == content.kind && wait.round == content.number
          : content.kind.empty() && id == content.number;
    auto found = wait.members.find(from);
    if (!is_probed_wait || found == wait.members.end())
      continue;
    auto& member = found->second;
    member.is_probed = false;
    member.distance = content.detail;
    if (content.purpose == message_purpose::alive || !plan().loses_messages)
      member.next_probe
        = std::max(member.next_probe, node_.now() + member.probe_interval);
    if (member.distance > node_.nodes() + spare_probes && !wait.ends)
      return listener_.fail(
        error_code::fault,
        fmt::format("the run is deadlocked: node {} has waited {:.3f} s for {} "
                    "from node {}, which {}has no work pending and waits for "
                    "no node that has",
                    node_.id(), to_seconds(node_.now() - wait.since),
                    wait.describe(), from,
                    wait.awaits_replies()
                        && content.purpose == message_purpose::alive
                      ? "holds the request without replying, "
                      : ""));
    retransmit_if_lost(wait, content);
  }
}

/// Has a request, reply or post sent again if a probe's answer shows that it
/// was lost. Several probes may be under way, so only the first answer about
/// each copy has that effect.
void channel::retransmit_if_lost(pending_wait& wait,
                                 const protocol_message& answer) {
  auto from = answer.stamp.source;
  auto& flags = wait.members.at(from).probe_flags;
  if (answer.purpose == message_purpose::was_sent) {
    auto missing
      = static_cast<uint8_t>(answer.flags | protocol_message::is_missing);
    if (std::exchange(flags, missing) == missing)
      return;
    send_probe(wait, from);
  } else if (answer.purpose == message_purpose::unknown_request
             && answer.flags == flags
             && wait.request.has(protocol_message::store_reply)
             && (plan().loses_messages || node_.view().has_value())) {
    flags = ~flags & protocol_message::odd_copy;
    send_request(wait, from);
  }
}

// -- closing ------------------------------------------------------------------

/// Repeats the unacknowledged messages while the node is closing. Once it has
/// finished, it can no longer answer probes for them.
void channel::resend_stored() {
  // A message that is still on its way is not repeated, and its transfer does
  // not count toward the timeout of `is_drained`.
  for (auto id : awaited_nodes())
    if (auto delay = peers_[id].silent_from + retry_interval() - next_resend_;
        delay.count() > 0) {
      next_resend_ += delay;
      *closing_since_ += delay;
    }
  if (is_drained())
    return;
  if (node_.now() >= next_resend_) {
    next_resend_ = node_.now() + retry_interval();
    for (const auto& [id, peer] : peers_) {
      if (!is_available(id))
        continue;
      for (const auto& [kind, queue] : peer.posts)
        for (const auto& post : queue.stored)
          send(id, post);
      for (const auto& [number, served] : peer.requests)
        for (const auto& reply : served.reply)
          send(id, reply);
    }
  }
  wake_at(next_resend_);
}

} // namespace caps
