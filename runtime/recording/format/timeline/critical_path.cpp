// Attributes the time for which a node waited to the messages, computations and
// timers that caused it. Times are in nanoseconds.

#include "runtime/recording/format/timeline/critical_path.hpp"

#include "actors/links/ring_path.hpp"
#include "actors/observation/event_sink.hpp"
#include "messages/base/errors.hpp"

#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>

namespace caps {

critical_path::critical_path(recording_file& file, const event_index& events)
  : events_(events), is_simulated_(file.meta("clock") == "virtual"),
    has_deadline_(file.meta("duration").has_value()) {
  try {
    networks_ = read_networks(file);
  } catch (const error& e) {
    problem_ = e.what();
  }
}

std::vector<activity_part> critical_path::explain(uint32_t event,
                                                  int64_t since) const {
  constexpr auto no_event = indexed_event::no_event;
  std::vector<activity_part> result;
  // Walk backward from cause to cause, and classify the time between each event
  // and its cause.
  for (auto at = event; at != no_event && events_[at].time > since;) {
    auto cause = cause_of(at);
    auto begin
      = cause == no_event ? since : std::max(since, events_[cause].time);
    if (events_[at].has_route())
      add_message(at, begin, result);
    else
      result.push_back(local_part(at, begin));
    at = cause;
  }
  std::erase_if(result, [](const auto& x) { return x.begin == x.end; });
  for (auto& part : result)
    if (part.activity == node_activity::waiting
        && part.node == events_[event].node)
      part.node = -1;
  std::ranges::reverse(result);
  if (!result.empty())
    blame_straggler(event, since, result);
  return result;
}

/// A straggler's delay reaches a node through messages and through the
/// computations of other nodes, but faster messages would not shorten it. So
/// messages count only with the time that they have added to the path since the
/// node's last computation. The rest of `parts`, except for timers, is a wait
/// for the straggler.
void critical_path::blame_straggler(uint32_t event, int64_t since,
                                    std::vector<activity_part>& parts) const {
  constexpr auto no_event = indexed_event::no_event;
  auto own = previous_of_node(event);
  while (own != no_event && events_[own].time >= since
         && !events_.is_computation(events_[own]))
    own = previous_of_node(own);
  if (own == no_event || events_[own].time != since)
    return;
  auto before = summary_of(own);
  auto now = summary_of(event);
  if (now.slowest == no_event || now.slowest == before.slowest
      || compute_time(now.slowest) <= compute_time(own)
      || events_[now.slowest].node == events_[event].node)
    return;
  auto straggler = events_[now.slowest].node;
  auto hidden = before.message_time - now.message_time;
  for (const auto& part : parts)
    if (part.arrival != no_event)
      hidden += part.end - part.begin;
  for (auto part : std::exchange(parts, {})) {
    if (part.arrival != no_event && hidden > 0) {
      auto end = std::min(part.end, part.begin + hidden);
      parts.push_back({part.begin, end, node_activity::waiting, straggler});
      hidden -= end - part.begin;
      part.begin = end;
    } else if (part.activity == node_activity::waiting && part.node >= 0) {
      part.node = straggler;
    }
    if (part.begin < part.end)
      parts.push_back(part);
  }
}

critical_path::path_summary critical_path::summary_of(uint32_t event) const {
  while (summaries_.size() <= event) {
    auto next = static_cast<uint32_t>(summaries_.size());
    auto cause = cause_of(next);
    auto path
      = cause == indexed_event::no_event ? path_summary{} : summaries_[cause];
    const auto& current = events_[next];
    auto elapsed = current.time - events_.begin_of(current);
    if (current.has_route()) {
      path.message_time += elapsed;
    } else if (events_.is_computation(current) && current.node >= 0) {
      path.message_time += elapsed - compute_time(next);
      if (path.slowest == indexed_event::no_event
          || events_[path.slowest].node == current.node
          || compute_time(next) >= compute_time(path.slowest))
        path.slowest = next;
    }
    summaries_.push_back(path);
  }
  return summaries_[event];
}

/// Returns the duration of a computation without a wait for a full edge.
int64_t critical_path::compute_time(uint32_t event) const {
  const auto& current = events_[event];
  auto waits = events_.full_edge_waits(static_cast<size_t>(current.node),
                                       current.cause, event);
  auto end
    = waits.empty() ? event : std::max(current.cause, waits.front().first);
  return events_[end].time - events_.begin_of(current);
}

/// Faults, membership changes and stops have no recorded cause. A run without a
/// deadline stops its nodes because of the message just before the first stop.
uint32_t critical_path::cause_of(uint32_t event) const {
  const auto& current = events_[event];
  if (current.cause != indexed_event::no_event)
    return current.cause;
  auto is_stop = [&](uint32_t i) {
    return events_.kinds()[events_[i].kind] == event_kind::stop;
  };
  if (!has_deadline_ && is_stop(event)) {
    auto first = static_cast<uint32_t>(events_.count_until(current.time - 1));
    auto stop = *std::ranges::partition_point(
      std::views::iota(first, event + 1), std::not_fn(is_stop));
    if (stop > first && events_[stop - 1].has_route())
      return stop - 1;
  }
  return previous_of_node(event);
}

uint32_t critical_path::previous_of_node(uint32_t event) const {
  auto node = events_[event].node;
  if (node < 0)
    return indexed_event::no_event;
  const auto& own = events_.of_node(static_cast<size_t>(node));
  auto i = std::ranges::lower_bound(own, event);
  return i == own.begin() ? indexed_event::no_event : *(i - 1);
}

/// Classifies the time from `begin` until an event that is not a message.
activity_part critical_path::local_part(uint32_t event, int64_t begin) const {
  const auto& current = events_[event];
  if (events_.kinds()[current.kind] == event_kind::timer)
    return {begin, current.time, node_activity::timer, current.node};
  return {begin, current.time, node_activity::waiting,
          events_.is_computation(current) ? current.node : -1};
}

/// Adds a message's time after `begin`. Its latency follows its transfer.
/// @param reversed the parts so far, the latest first
void critical_path::add_message(uint32_t arrival, int64_t begin,
                                std::vector<activity_part>& reversed) const {
  const auto& message = events_[arrival];
  auto add = [&](int64_t from, int64_t to, node_activity activity) {
    reversed.push_back({from, to, activity, message.source, arrival});
  };
  if (networks_.empty())
    return add(begin, message.time, node_activity::transfer);
  // A fork may have changed the network. Use the latest settings that were in
  // effect when the message was sent.
  auto network = networks_.rbegin();
  while (network + 1 != networks_.rend()
         && network->after() >= events_.number_of(message.cause))
    ++network;
  const auto& route = network->route(message.source, message.node);
  auto latency = events_.kinds()[message.kind] == ring_hops_kind
                   ? network->allreduce_latency(message.node)
                   : route.latency;
  auto transferred = std::max(begin, message.time - latency);
  add(transferred, message.time, node_activity::latency);
  if (!is_simulated_ || route.uses_network || !route.links.empty())
    add(begin, transferred, node_activity::transfer);
  else if (route.has_jitter)
    reversed.back().begin = begin;
  else // the transfer took no time, so the receiver was paused
    reversed.push_back(
      {begin, transferred, node_activity::waiting, message.node});
}

} // namespace caps
