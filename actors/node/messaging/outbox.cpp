// Manages a node's outgoing links: neighbor handles, delay injectors for
// non-ideal links, and per-edge counters of sent and missed messages. It passes
// each message to its link's delay injector, to the simulated network or
// straight to the receiver, and drops it during a network partition.

#include "actors/node/messaging/outbox.hpp"

#include "actors/node/messaging/actor_object.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/send.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

namespace caps {

namespace {

std::optional<link_traffic>& traffic_of(const delay_injector_actor& injector) {
  using type = delay_injector_actor::stateful_base<delay_injector_state>;
  return actor_object<type>(injector).state.traffic;
}

} // namespace

void outbox::open(const std::vector<node_handle>& neighbors,
                  std::function<caf::actor(node_id)> resolve_peer,
                  const std::map<node_id, link_model>& models) {
  resolve_peer_ = std::move(resolve_peer);
  links_.clear();
  positions_.clear();
  for (const auto& other : neighbors)
    add({other.id, other.handle});
  change(models, {});
}

outbox::link& outbox::add(link fresh) {
  positions_.emplace(fresh.to, links_.size());
  return links_.emplace_back(std::move(fresh));
}

void outbox::extend(const std::vector<node_id>& neighbors,
                    const std::map<node_id, link_model>& models,
                    const link_model& default_model) {
  for (auto id : neighbors) {
    if (id == id_ || find(id) != nullptr)
      continue;
    auto& added = add({.to = id, .handle = resolve_peer_(id), .added = true});
    auto own = models.find(id);
    const auto& model = own != models.end() ? own->second : default_model;
    if (!model.ideal())
      added.injector = make_injector(id, model);
  }
}

void outbox::adjust_partitions(const std::vector<node_id>& peers, int64_t by) {
  for (auto id : peers)
    if ((partitioned_[id] += by) == 0)
      partitioned_.erase(id);
}

outbox::link* outbox::find(node_id to) {
  auto i = positions_.find(to);
  return i != positions_.end() ? &links_[i->second] : nullptr;
}

size_t outbox::repeated_bytes(
  node_id to, const caf::message& content,
  const std::map<const payload_storage*, double>& factors) {
  if (!network_.carries(to) || partitioned_.contains(to))
    return 0;
  return network_.repeated_bytes(owner_.home_system(), to, content, factors);
}

void outbox::deliver(const link& target, caf::message&& content, size_t bytes,
                     size_t repeated, bool may_be_lost, int64_t round) {
  if (partitioned_.empty() || !partitioned_.contains(target.to))
    route(target, std::move(content),
          {id_, target.to, bytes - repeated, {}, round}, bytes, may_be_lost);
}

void outbox::deliver_after(const link& target, caf::message&& content,
                           std::chrono::nanoseconds delay) {
  auto element = caf::make_mailbox_element(nullptr, caf::make_message_id(), {},
                                           std::move(content));
  if (delay.count() <= 0)
    return target.handle->enqueue(std::move(element), owner_.context());
  auto& clock = owner_.clock();
  clock.schedule_message(clock.now() + delay,
                         caf::actor_cast<caf::strong_actor_ptr>(target.handle),
                         std::move(element));
}

void outbox::send_behind_data(node_id to, caf::message mark) {
  if (auto target = find(to))
    route(*target, std::move(mark), {.from = id_, .to = to, .is_mark = true},
          /*bytes=*/0, /*may_be_lost=*/false);
}

void outbox::send_directly(node_id to, caf::message content) {
  auto& handle = senders_[to];
  if (!handle)
    handle = resolve_peer_(to);
  if (handle)
    handle->enqueue(nullptr, caf::make_message_id(), std::move(content),
                    owner_.context());
}

void outbox::route(const link& target, caf::message&& content,
                   const transfer_request& request, size_t bytes,
                   bool may_be_lost) {
  if (!target.handle)
    return;
  // A message passes the link's delay injector, if there is one, and then the
  // simulated network, if that carries messages to the receiver.
  if (network_.carries(target.to)) {
    transfer transfer{request, target.handle, std::move(content)};
    if (target.injector)
      caf::anon_send(target.injector, std::move(transfer), bytes, may_be_lost,
                     network_.injector());
    else
      caf::anon_send(network_.injector(), std::move(transfer));
  } else if (target.injector) {
    target.injector->eq_impl(caf::make_message_id(), owner_.ctrl(),
                             owner_.context(),
                             envelope{target.handle, std::move(content), bytes,
                                      may_be_lost, request.is_mark});
  } else { // the stamp identifies the sender
    target.handle->enqueue(nullptr, caf::make_message_id(), std::move(content),
                           owner_.context());
  }
}

void outbox::broadcast_control(const caf::message& content) const {
  for (const auto& outgoing : links_) {
    transfer control{{id_, outgoing.to}, outgoing.handle, content};
    auto network
      = network_.carries(outgoing.to) ? network_.injector() : caf::actor{};
    if (outgoing.injector)
      caf::anon_send(outgoing.injector, std::move(control), network);
    else if (network)
      caf::anon_send(network, std::move(control));
    else if (!content.match_elements<caf::flush_atom>())
      outgoing.handle->enqueue(owner_.ctrl(), caf::make_message_id(), content,
                               owner_.context());
  }
}

void outbox::notify(node_id to, const transfer_progress& notice) {
  if (!partitioned_.contains(to))
    send_directly(to, caf::make_message(notice));
}

void outbox::change(const std::map<node_id, link_model>& models,
                    const link_model& default_model) {
  for (auto& outgoing : links_) {
    auto configured = models.find(outgoing.to);
    auto next = configured != models.end() ? configured->second
                : outgoing.added           ? default_model
                                           : link_model{};
    // Keep an existing injector so that in-flight messages are unaffected.
    if (outgoing.injector)
      caf::anon_send(outgoing.injector, std::move(next));
    else if (!next.ideal())
      outgoing.injector = make_injector(outgoing.to, next);
  }
}

std::vector<edge_record> outbox::records() const {
  std::map<node_id, edge_record> result;
  for (const auto& outgoing : links_)
    result[outgoing.to]
      = {outgoing.to, outgoing.bytes_sent, outgoing.messages_sent, 0};
  for (auto [from, missed] : missed_) {
    result[from].peer = from;
    result[from].missed = missed;
  }
  return std::ranges::to<std::vector>(std::views::values(result));
}

std::vector<node_id> outbox::added_links() const {
  std::vector<node_id> result;
  for (const auto& outgoing : links_)
    if (outgoing.added)
      result.push_back(outgoing.to);
  return result;
}

void outbox::visit_state(state_visitor& visitor) {
  visit_value(visitor, "bytes_sent", bytes_sent_);
  visit_value(visitor, "messages_sent", messages_sent_);
  for (auto& outgoing : links_) {
    visitor.enter(fmt::format("to {}", outgoing.to));
    visit_value(visitor, "bytes_sent", outgoing.bytes_sent);
    visit_value(visitor, "messages_sent", outgoing.messages_sent);
    visitor.leave();
  }
  std::map<int64_t, int64_t> missed{missed_.begin(), missed_.end()};
  visit_value(visitor, "missed", missed);
  missed_ = {missed.begin(), missed.end()};
}

void outbox::visit_links(state_visitor& visitor) {
  // Snapshots of real-clock runs lack the links.
  for (auto& outgoing : links_)
    visit_added(visitor, fmt::format("to {}", outgoing.to), [&] {
      // A link that has become ideal keeps its injector.
      auto injected = static_cast<bool>(outgoing.injector);
      visit_value(visitor, "injected", injected);
      if (injected && !outgoing.injector)
        outgoing.injector = make_injector(outgoing.to, {});
      if (injected) {
        auto& traffic = traffic_of(outgoing.injector);
        if (!traffic) // the injector has not started yet
          traffic = traffic_to(outgoing.to, {});
        visit_nested(visitor, "traffic", *traffic);
      }
    });
}

link_traffic outbox::traffic_to(node_id to, const link_model& model) const {
  return {model, link_stream(seed_, id_, to)};
}

delay_injector_actor outbox::make_injector(node_id to,
                                           const link_model& model) {
  // Spawn through the system: restoring calls this outside a message handler.
  auto result = owner_.home_system().spawn(
    delay_injector, traffic_to(to, model), id_, progress_interval_);
  owner_.link_to(result);
  return result;
}

} // namespace caps
