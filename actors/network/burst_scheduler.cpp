// Makes messages that share a link finish one after another, as they do on a
// real network. With fair sharing alone, equal messages would all finish
// together.
//
// Each message is therefore split in two. Its stream is the first part, which
// shares the links with other flows. Its burst is the last part, which queues
// at the first limited link of the route, first in, first out. A message has up
// to three flows: `front` (the stream, and then the burst on the first link),
// `rest` (the burst on the other links) and its acknowledgments.

#include "actors/network/burst_scheduler.hpp"

#include "actors/network/state_records.hpp"

#include <algorithm>

namespace caps {

namespace {

/// The weight of a burst on its link, where a stream has about 1. The burst
/// goes ahead of the streams, but does not starve them.
constexpr double burst_weight = 8;

} // namespace

void burst_scheduler::start(size_t id, const std::vector<link_id>& route,
                            const std::vector<link_id>& reverse,
                            const transmission_plan& plan) {
  transmissions_.resize(std::max(transmissions_.size(), id + 1));
  routes_.resize(transmissions_.size());
  transmissions_[id] = {phase::streaming, plan};
  routes_[id] = route;
  if (!reverse.empty())
    flows_.start(flow_of(id, acknowledgments), reverse,
                 plan.acknowledgment_bytes);
  if (plan.stream_bytes > 0 || plan.burst_bytes == 0)
    flows_.start(flow_of(id, front), route, plan.stream_bytes, plan.stream_rate,
                 plan.share);
  else
    enqueue(id);
}

void burst_scheduler::enqueue(size_t id) {
  transmissions_[id].now = phase::queued;
  auto& queue = queues_[routes_[id].front()];
  queue.push_back(id);
  if (queue.size() == 1)
    start_burst(id);
}

void burst_scheduler::start_burst(size_t id) {
  auto& [now, plan] = transmissions_[id];
  std::span<const link_id> route = routes_[id];
  now = phase::bursting;
  // Use two flows, so that a slow later link does not block the queue. The
  // second flow cannot be faster than the first link.
  flows_.start(flow_of(id, front), route.first(1), plan.burst_bytes, unlimited,
               burst_weight);
  flows_.start(flow_of(id, rest), route.subspan(1), plan.burst_bytes,
               flows_.capacity(route.front()));
}

void burst_scheduler::leave_first_link(size_t id) {
  auto& [now, plan] = transmissions_[id];
  if (now == phase::streaming && plan.burst_bytes > 0) {
    enqueue(id);
    return;
  }
  if (std::exchange(now, phase::draining) == phase::streaming)
    return;
  auto& queue = queues_[routes_[id].front()];
  queue.pop_front();
  if (!queue.empty())
    start_burst(queue.front());
}

std::vector<size_t> burst_scheduler::finish_next() {
  std::vector<size_t> result;
  for (auto flow : flows_.finish_next()) {
    auto id = flow / parts;
    if (flow == flow_of(id, front))
      leave_first_link(id);
    if (transmissions_[id].now == phase::draining && !has_flows(id)) {
      transmissions_[id] = {};
      result.push_back(id);
    }
  }
  return result;
}

bool burst_scheduler::has_flows(size_t id) const noexcept {
  return flows_.is_running(flow_of(id, front))
         || flows_.is_running(flow_of(id, rest))
         || flows_.is_running(flow_of(id, acknowledgments));
}

bool burst_scheduler::is_running(size_t id) const noexcept {
  return id < transmissions_.size() && transmissions_[id].now != phase::idle;
}

/// Returns what is left of a message, all as one stream, so that it can be
/// started again after the network has changed.
transmission_plan burst_scheduler::remainder(size_t id, duration now) const {
  const auto& [current, plan] = transmissions_[id];
  auto left = [&](part x) { return flows_.remaining(flow_of(id, x), now); };
  auto has_burst_ahead
    = current == phase::streaming || current == phase::queued;
  return {.stream_bytes = std::max(left(front), left(rest))
                          + (has_burst_ahead ? plan.burst_bytes : 0),
          .stream_rate
          = current == phase::streaming ? plan.stream_rate : unlimited,
          .acknowledgment_bytes = left(acknowledgments)};
}

void burst_scheduler::visit_state(state_visitor& visitor) {
  visit_nested(visitor, "flows", flows_);
  visit_records(visitor, "transmissions", transmissions_);
  routes_.resize(transmissions_.size());
  flows_.visit_routes(visitor, "routes", routes_);
  // Store the queues as one list of ids. Each id's route identifies its queue.
  std::vector<size_t> waiting;
  for (const auto& [link, queue] : std::exchange(queues_, {}))
    waiting.insert(waiting.end(), queue.begin(), queue.end());
  visit_records(visitor, "queues", waiting);
  for (auto id : waiting) {
    check_network_state(is_running(id) && !routes_[id].empty());
    queues_[routes_[id].front()].push_back(id);
  }
  check_consistency();
}

void burst_scheduler::check_consistency() const {
  check_network_state(flows_.id_limit() <= parts * transmissions_.size());
  std::vector<int> times_queued(transmissions_.size());
  for (const auto& [link, queue] : queues_)
    for (auto id : queue) {
      ++times_queued[id];
      check_network_state(
        transmissions_[id].now
        == (id == queue.front() ? phase::bursting : phase::queued));
    }
  for (size_t id = 0; id < transmissions_.size(); ++id) {
    const auto& [now, plan] = transmissions_[id];
    auto is_queued = now == phase::queued || now == phase::bursting;
    auto is_sending = now == phase::streaming || now == phase::bursting;
    check_network_state(
      times_queued[id] == (is_queued ? 1 : 0)
      && flows_.is_running(flow_of(id, front)) == is_sending
      && (now >= phase::bursting || !flows_.is_running(flow_of(id, rest)))
      && (is_queued || is_sending || has_flows(id) == (now == phase::draining))
      && plan.stream_rate > 0 && plan.burst_bytes >= 0
      && (plan.burst_bytes == 0 || !routes_[id].empty()));
  }
}

} // namespace caps
