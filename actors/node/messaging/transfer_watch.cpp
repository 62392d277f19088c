// Keeps a slow transfer from counting as silence, by collecting and passing on
// the notices (`transfer_progress`) that links send while a transfer advances.

#include "actors/node/messaging/transfer_watch.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "messages/base/options.hpp"
#include "models/tensor/state_values.hpp"

#include <caf/actor_clock.hpp>
#include <caf/scheduled_actor.hpp>

#include <algorithm>

namespace caps {

transfer_watch::duration transfer_watch::now() const {
  return self_.clock().now().time_since_epoch();
}

transfer_watch::duration transfer_watch::interval() const {
  return parts_.environment->communication.progress_interval();
}

bool transfer_watch::is_active() const {
  const auto& status = parts_.status;
  auto is_joining
    = status.is_offline() && parts_.views.joining_view() != nullptr;
  auto events = parts_.environment->events;
  return (status.is_training() || is_joining) && !status.is_paused()
         && (events == nullptr || !events->is_replaying());
}

void transfer_watch::receive(const transfer_progress& notice) {
  auto from = notice.stamp.source;
  if (from == parts_.id()) {
    has_timer_ = false;
    return;
  }
  // Without a limit on the hops, nodes that wait for each other could pass a
  // notice on forever.
  if (auto nodes = parts_.environment->nodes;
      from < 0 || from >= nodes || notice.hops < 0 || notice.hops > nodes)
    return;
  auto lasts = std::clamp<duration>(notice.lasts, {}, duration_max);
  if (auto& known = peers_[from]; now() + lasts > known.until)
    known = {now() + lasts, notice.hops, /*is_new=*/true};
  received_until_ = std::max(received_until_, now() + lasts);
  // The sender learns that its transfer advances only from a live receiver.
  if (notice.hops == 0 && is_active())
    notify(from, lasts, /*hops=*/1);
}

void transfer_watch::update() {
  // Nodes that wait for a server probe it, so it need not notify them all.
  if (parts_.config.role == node_role::parameter_server || !is_active())
    return;
  if (!peers_.empty() && received_until_ > now())
    relay(longest_awaited());
  if (!has_timer_)
    announce_work();
}

transfer_watch::entry transfer_watch::longest_awaited() const {
  auto awaited = parts_.status.is_offline()
                   ? std::vector{parts_.views.joining_view()->donor}
                   : parts_.protocol->awaited_nodes(/*by_timer=*/true);
  // An idle node waits for any message.
  if (awaited.empty() && !computation_.is_computing())
    for (const auto& [id, known] : peers_)
      awaited.push_back(id);
  entry result;
  for (auto id : awaited)
    if (auto i = peers_.find(id);
        i != peers_.end() && i->second.until > result.until)
      result = i->second;
  return result;
}

void transfer_watch::relay(const entry& cause) {
  if (cause.until <= now())
    return;
  auto is_longer = cause.until > relayed_until_ + interval() / 2;
  if (is_longer)
    relayed_until_ = cause.until;
  quiet_since_ = now();
  for (auto& link : parts_.messenger.links().all()) {
    link.is_late = true;
    if (is_longer)
      notify(link.to, cause.until - now(), cause.hops + 1);
  }
}

/// Notifies the neighbors whose next message this node is still working on.
void transfer_watch::announce_work() {
  auto& messenger = parts_.messenger;
  if (auto sent = messenger.links().messages_sent();
      std::exchange(messages_sent_, sent) != sent || quiet_since_.count() == 0)
    quiet_since_ = now();
  auto delays_all
    = backpressure_.is_waiting() || messenger.queue_time() >= interval();
  if (!delays_all && !computation_.is_computing()) {
    quiet_since_ = {}; // a node that waits for others has no work to announce
    return;
  }
  auto lasts = notice_duration(now() - quiet_since_, interval());
  if (auto step = long_computation()) {
    delays_all = true;
    lasts = std::max(lasts, *step);
  }
  if (delays_all || !peers_.empty())
    for (const auto& link : messenger.links().all())
      if (delays_all || link.is_late) {
        notify(link.to, lasts, /*hops=*/1);
        has_timer_ = true;
      }
  // On the real clock, only a timer can reveal that a computation is long.
  if (!has_timer_ && announces_computations()
      && virtual_scheduler::of(self_.system()) == nullptr) {
    has_timer_ = true;
    lasts = interval();
  }
  if (has_timer_)
    messenger.send_after(lasts,
                         caf::make_message(transfer_progress{{parts_.id()}}));
}

bool transfer_watch::announces_computations() const {
  // A server probes its workers instead.
  return parts_.environment->communication.waits_for_stragglers
         && parts_.config.role == node_role::peer
         && computation_.is_computing();
}

std::optional<transfer_watch::duration>
transfer_watch::long_computation() const {
  if (!announces_computations())
    return std::nullopt;
  auto pass = computation_.pending_backward_pass();
  auto modeled = pass ? pass->ends_after : duration{0};
  auto threshold = parts_.environment->communication.timeout / 4;
  if (now() - quiet_since_ + modeled < threshold)
    return std::nullopt;
  return std::max(modeled, threshold);
}

void transfer_watch::notify(node_id to, duration lasts, node_id hops) const {
  // A link that loses most messages is as good as cut.
  const auto& models = parts_.config.links;
  if (auto i = models.find(to); i == models.end() || i->second.drop <= 0.5)
    parts_.messenger.links().notify(to, {{parts_.id()}, lasts, hops});
}

std::vector<std::pair<node_id, transfer_watch::duration>>
transfer_watch::take_news(bool is_timer) {
  std::vector<std::pair<node_id, duration>> result;
  if (peers_.empty() || !parts_.status.is_training() || !is_active())
    return result;
  for (auto id : parts_.protocol->awaited_nodes(is_timer))
    if (auto i = peers_.find(id);
        i != peers_.end() && std::exchange(i->second.is_new, false))
      result.emplace_back(
        id, std::max<duration>(i->second.until - now(), -duration_max));
  return result;
}

void transfer_watch::visit_state(state_visitor& visitor) {
  auto is_used = !peers_.empty() || quiet_since_.count() > 0;
  visit_value(visitor, "is_used", is_used);
  if (!is_used)
    return;
  visit_map(visitor, "peers", peers_, [&](entry& known) {
    visit_value(visitor, "until", known.until);
    visit_value(visitor, "hops", known.hops);
    visit_value(visitor, "is_new", known.is_new);
  });
  visit_value(visitor, "received_until", received_until_);
  visit_value(visitor, "relayed_until", relayed_until_);
  visit_value(visitor, "has_timer", has_timer_);
  visit_value(visitor, "messages_sent", messages_sent_);
  visit_value(visitor, "quiet_since", quiet_since_);
  for (auto& link : parts_.messenger.links().all())
    visit_value(visitor, "is_late " + std::to_string(link.to), link.is_late);
}

} // namespace caps
