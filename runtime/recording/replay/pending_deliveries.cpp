// Holds messages, timers and computations during a replay until their recorded
// events deliver them. The replay thus follows the recorded order, not the
// links' delays. An event without a source node is a control message, such as a
// start, a crash, or the "proposal" and "view" of a membership change.

#include "runtime/recording/replay/pending_deliveries.hpp"

#include "actors/clock/virtual_clock.hpp"
#include "actors/node/messaging/actor_object.hpp"
#include "actors/node/node.hpp"
#include "actors/observation/event_sink.hpp"
#include "messages/base/options.hpp"
#include "messages/membership.hpp"

#include <caf/binary_deserializer.hpp>
#include <caf/send.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

namespace caps {

namespace {

template <class T>
bool deserialize_payload(T& to, const std::string& bytes) {
  caf::binary_deserializer source{nullptr, bytes.data(), bytes.size()};
  return !source(to);
}

/// Decodes the membership message that `event` handled. Returns an empty
/// message if the event is not a membership event, or if its payload is
/// missing, is malformed or refers to unknown nodes.
/// @param nodes the number of nodes in the run
caf::message decode_membership_message(const event_row& event,
                                       const membership_payloads& messages,
                                       node_id nodes) {
  auto payload = messages.find(event.sequence);
  if (payload == messages.end())
    return {};
  if (event.kind == event_kind::proposal) {
    view_proposal content;
    return deserialize_payload(content, payload->second)
             ? caf::make_message(std::move(content))
             : caf::message{};
  }
  node_view content;
  if (event.kind != event_kind::view
      || !deserialize_payload(content, payload->second))
    return {};
  auto is_valid_node = [nodes](node_id id) { return id >= 0 && id < nodes; };
  if (!std::ranges::all_of(content.out, is_valid_node)
      || !std::ranges::all_of(content.receivers, is_valid_node))
    return {};
  return caf::make_message(std::move(content));
}

/// Delivers a control message from the coordinator or the membership service.
std::string deliver_control_event(const event_row& event,
                                  const rerun_inputs& inputs,
                                  const caf::actor& to, node_id nodes) {
  if (event.kind == event_kind::start) {
    caf::anon_send(to, start_training{event.version, event.step, event.digest});
  } else if (event.kind == event_kind::stop) {
    caf::anon_send(to, stop_training{});
  } else if (event.kind == event_kind::evaluation) {
    caf::anon_send(to, evaluation_due{event.message});
  } else if (event.kind == event_kind::edge_full) {
    caf::anon_send(to, edge_full{static_cast<node_id>(event.message)});
  } else if (event.kind == event_kind::transfer_progress) {
    auto peer = static_cast<node_id>(event.message);
    std::chrono::nanoseconds lasts{event.version};
    if (lasts < -duration_max || lasts > duration_max)
      return "its duration is out of range";
    caf::anon_send(to, node_visit{[=](node& visited) {
                     visited.report_transfer(peer, lasts);
                   }});
  } else if (event.kind == event_kind::crash) {
    if (auto due = actor_object<node>(to).crash_time())
      caf::anon_send(to, crash_due{*due});
    else
      caf::anon_send(to, inject_crash{false});
  } else if (event.kind == event_kind::down) {
    caf::anon_send(to, inject_crash{true});
  } else {
    auto content = decode_membership_message(event, inputs.messages, nodes);
    if (content.empty())
      return fmt::format("cannot reconstruct the content of the {} message",
                         event.kind);
    caf::anon_send(to, std::move(content));
  }
  return {};
}

} // namespace

in_flight_key key_of(const event_row& event) {
  return in_flight_key_of(event.destination, event.kind, event.source,
                          event.message);
}

/// Returns how often the recording delivers a message: 0 if it was dropped, and
/// 2 if it was duplicated. `counts` is unset if neither can happen.
int64_t pending_deliveries::copies_of(const in_flight_key& key) const {
  auto [to, kind, source, number] = key;
  if (!inputs_.counts || kind != in_flight_kind::message)
    return 1;
  auto found = inputs_.counts->find({source, to, number});
  return found == inputs_.counts->end() ? 0 : found->second;
}

void pending_deliveries::take(node_id to, const observed_message& message,
                              std::chrono::nanoseconds delay) {
  auto key = in_flight_key_of(to, message.origin);
  if (auto copies = copies_of(key); copies > 0)
    messages[key] = {message, delay, copies};
}

bool pending_deliveries::restore(const due_delivery& delivery) {
  if (delivery.is_mark()
      || (!delivery.has_message()
          && delivery.what != due_delivery::kind::computation))
    return false;
  auto due = delivery.time - virtual_start;
  if (delivery.what == due_delivery::kind::computation) {
    computations[delivery.to] = due.count();
    return true;
  }
  auto key = in_flight_key_of(delivery.to, delivery.msg.origin);
  auto delay = due - std::chrono::nanoseconds{delivery.msg.origin.sent};
  // A duplicated message appears once per copy, all under the same key.
  if (copies_of(key) > 0)
    ++messages.try_emplace(key, in_flight{delivery.msg, delay, 0})
        .first->second.deliveries_left;
  return true;
}

void pending_deliveries::forget(node_id id) {
  computations.erase(id);
  std::erase_if(messages, [id](const auto& entry) {
    const auto& [destination, kind, source, number] = entry.first;
    return destination == id && source == id;
  });
}

std::string pending_deliveries::deliver(const event_row& event,
                                        node_directory& nodes) {
  auto to = nodes.get(event.destination);
  if (!to)
    return fmt::format("node {} does not exist", event.destination);
  // A replay may lack the sender of a control message, so rebuild the message
  // from the event. Any other message must have been sent by a replayed node.
  if (event.source == no_node)
    return deliver_control_event(event, inputs_, to, nodes.size());
  auto key = key_of(event);
  if (std::get<in_flight_kind>(key) == in_flight_kind::computation) {
    if (computations.erase(event.destination) == 0)
      return "the node has no pending computation";
    caf::anon_send(to, computed_message());
    return {};
  }
  auto held = messages.find(key);
  if (held == messages.end())
    return "the message was never sent";
  caf::anon_send(to, held->second.msg);
  if (--held->second.deliveries_left == 0)
    messages.erase(held);
  return {};
}

} // namespace caps
