// Finds the rounds of a federated run, so that the timeline can tell a waiting
// client from a client that was not sampled. An aggregator is the server, or a
// site between it and some clients. Nodes and events are indices into the
// recording's lists. `trigger_of` skips the timers in a chain of causes.

#include "runtime/recording/format/timeline/round_index.hpp"

#include "actors/observation/event_sink.hpp"
#include "runtime/engine/planning/run_outline.hpp"

#include <algorithm>

namespace caps {

round_index::round_index(recording_file& file, const event_index& events)
  : events_(events), is_simulated_(file.meta("clock") == "virtual") {
  auto roles = file.roles();
  const auto& nodes = file.nodes();
  if (roles.training_role != "client") {
    for (size_t i = 0; i < nodes.size(); ++i)
      if (nodes[i].id >= roles.training_nodes)
        parameter_servers_.insert(i);
    return;
  }
  // The ids after the clients belong to aggregators, starting with the server.
  std::map<int64_t, size_t> aggregator_by_id;
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (nodes[i].id < roles.training_nodes)
      continue;
    aggregator_by_id[nodes[i].id] = i;
    dispatches_.try_emplace(i);
    if (nodes[i].id == roles.training_nodes)
      server_ = i;
  }
  for (size_t i = 0; i < nodes.size(); ++i)
    for (auto id : nodes[i].neighbors)
      if (!is_aggregator(i) && aggregator_by_id.contains(id))
        aggregators_.emplace(i, aggregator_by_id[id]);
}

void round_index::follow() {
  for (; server_ && seen_ < events_.size(); ++seen_)
    add(seen_);
}

void round_index::add(uint32_t event) {
  auto is_from_aggregator = [&](const indexed_event& message) {
    return message.has_route()
           && is_aggregator(static_cast<size_t>(message.source));
  };
  const auto& current = events_[event];
  auto node = static_cast<size_t>(current.node);
  // A step of the server completes a round.
  if (node == server_ && current.step > server_step_) {
    server_step_ = current.step;
    round_ends_.push_back(current.time);
    wait_ends_.insert(event);
  }
  // A client's message to an aggregator delivers the result of the computation
  // that caused it.
  if (is_aggregator(node) && current.has_route()
      && !is_from_aggregator(current)) {
    auto origin = events_.trigger_of(current.cause, 0);
    if (events_.is_computation(events_[origin]))
      upload_arrivals_.try_emplace(origin, event);
  }
  // The recording does not mark the start of a round. Infer it from a message
  // that made a client compute, or that passed between two aggregators.
  if (is_aggregator(node)) {
    if (is_from_aggregator(current))
      wait_ends_.insert(current.cause);
  } else if (events_.is_computation(current)) {
    const auto& request = events_[events_.trigger_of(current.cause, 0)];
    if (is_from_aggregator(request)) {
      dispatches_[static_cast<size_t>(request.source)].insert(request.cause);
      wait_ends_.insert(request.cause);
    }
  }
}

std::optional<uint32_t> round_index::start_of(size_t node) const {
  const auto& own = events_.of_node(node);
  auto has_start
    = !own.empty()
      && events_.kinds()[events_[own.front()].kind] == event_kind::start;
  if (!has_start && is_simulated_ && aggregators_.contains(node)
      && events_.size() > 0)
    return 0;
  return own.empty() ? std::nullopt : std::optional{own.front()};
}

bool round_index::has_round_between(size_t client, uint32_t since,
                                    int64_t until) const {
  auto aggregator = aggregators_.find(client);
  if (aggregator == aggregators_.end())
    return false;
  const auto& dispatches = dispatches_.at(aggregator->second);
  auto next = dispatches.lower_bound(since);
  return next != dispatches.end() && events_[*next].time < until;
}

std::optional<uint32_t>
round_index::upload_arrival(uint32_t computation) const {
  auto found = upload_arrivals_.find(computation);
  if (found == upload_arrivals_.end())
    return std::nullopt;
  return found->second;
}

size_t round_index::rounds_at(int64_t time) const {
  return static_cast<size_t>(std::ranges::upper_bound(round_ends_, time)
                             - round_ends_.begin());
}

} // namespace caps
