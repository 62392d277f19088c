// Computes when messages arrive on the simulated network, for
// `network_injector`. The sending host prepares a message, which then waits for
// the earlier ones on its connection, is transmitted at the rate that TCP and
// the shared links allow, and arrives after the route's latency.
//
// Each ordered pair of hosts has one connection, with one or more parallel TCP
// streams. In a `transmission_plan`, however, the stream is the part of a
// message before its final burst.

#include "actors/network/network_model.hpp"

#include "actors/network/state_records.hpp"
#include "messages/base/checked_arithmetic.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

burst_scheduler scheduler_for(const network_topology& topology) {
  return burst_scheduler{topology.links(),
                         topology.description().transport.is_fair_queueing};
}

/// A smaller part of a message is not worth simulating as a burst.
constexpr double burst_fraction_min = 0.005;

/// Converts TCP's result for one message to a plan for the `burst_scheduler`.
/// @param max_rate see `tcp_conditions`
/// @param can_queue whether the route has a limited link
transmission_plan plan_of(const packetized_size& size,
                          const tcp_transmission& sent, double max_rate,
                          bool can_queue) {
  auto bytes = size.wire_bytes
               + static_cast<double>(sent.retransmissions) * packet_bytes;
  transmission_plan result{
    .share = sent.share, .acknowledgment_bytes = bytes * acknowledgment_ratio};
  auto burst = static_cast<double>(sent.burst_segments) * packet_bytes;
  if (can_queue && max_rate == unlimited && burst >= burst_fraction_min * bytes)
    result.burst_bytes = std::min(bytes, burst);
  result.stream_bytes = bytes - result.burst_bytes;
  if (sent.window_limited_time > 0) {
    // The stream must not be empty, since it carries the wait for the window.
    result.stream_bytes = std::max(result.stream_bytes, 1.0);
    result.stream_rate = result.stream_bytes / sent.window_limited_time;
  }
  result.stream_rate = std::min(result.stream_rate, max_rate);
  return result;
}

} // namespace

network_model::network_model(std::shared_ptr<const network_topology> topology,
                             uint64_t seed)
  : topology_(std::move(topology)), seed_(seed),
    flows_(scheduler_for(*topology_)),
    busy_until_(topology_->description().hosts.size()),
    rounds_(topology_->description().host_of_node.size(), no_round) {}

uint64_t network_model::send(duration now, const transfer_request& request) {
  // Messages that are sent at the same time share one update of the rates.
  if (now > now_)
    advance(now);
  auto index = connection_between(topology_->host_of(request.from),
                                  topology_->host_of(request.to));
  auto& queue = connections_[index].queue;
  queue.push_back({next_ticket_, request.from, request.to, request.bytes,
                   now + request.edge_time, prepare(request)});
  if (queue.size() == 1)
    start_when_ready(index);
  return next_ticket_++;
}

std::optional<uint64_t> network_model::last_queued(node_id from,
                                                   node_id to) const {
  auto found = connection_index_.find(
    {topology_->host_of(from), topology_->host_of(to)});
  if (found == connection_index_.end()
      || connections_[found->second].queue.empty())
    return std::nullopt;
  return connections_[found->second].queue.back().ticket;
}

network_model::duration
network_model::prepare(const transfer_request& request) {
  const auto& costs = topology_->description().costs;
  auto start = now_;
  // Only a node's first tensors in a round pay the cost per synchronization.
  auto& round = rounds_[static_cast<size_t>(request.from)];
  if (request.round != no_round
      && std::exchange(round, request.round) != request.round)
    start += costs.per_synchronization;
  auto& busy_until = busy_until_[topology_->host_of(request.from)];
  busy_until
    = std::min(std::max(busy_until, start) + costs.time_of(request.bytes),
               now_ + duration_max);
  return busy_until;
}

void network_model::start_when_ready(size_t index) {
  if (auto ready = connections_[index].queue.front().ready; ready > now_)
    preparing_.emplace(ready, index);
  else
    start_transmission(index);
}

void network_model::advance(duration now) {
  // Rates are constant between events, so jump from each event to the next.
  for (;;) {
    flows_.update_rates(now_);
    auto next = next_event();
    if (!next || *next > now)
      break;
    now_ = *next;
    if (next != flows_.next_finish()) {
      if (!timeouts_.empty() && timeouts_.begin()->first == now_)
        end_stall(timeouts_.begin()->second, now_);
      while (!preparing_.empty() && preparing_.begin()->first == now_)
        start_transmission(
          preparing_.extract(preparing_.begin()).value().second);
      continue;
    }
    // Messages that finish together are handled in the order they were sent.
    auto finished = flows_.finish_next();
    std::ranges::sort(finished, {}, [this](size_t i) {
      return connections_[i].queue.front().ticket;
    });
    for (auto index : finished)
      finish_transmission(index);
  }
  now_ = std::max(now_, now);
}

std::optional<network_model::duration> network_model::next_event() const {
  if (!is_settled())
    return now_;
  auto result = flows_.next_finish();
  for (const auto* timers : {&timeouts_, &preparing_})
    if (!timers->empty())
      result
        = std::min(timers->begin()->first, result.value_or(duration::max()));
  return result;
}

std::optional<network_model::duration> network_model::report_progress(
  duration now, duration interval,
  const std::function<void(uint64_t, node_id, transfer_progress)>& report) {
  std::optional<duration> result;
  for (auto& channel : connections_)
    for (auto& message : channel.queue) {
      // Until `edge_finish`, the edge's delay injector reports the message.
      auto due
        = std::max(message.reported_until, message.edge_finish + interval);
      if (due <= now) {
        auto lasts = notice_duration(now - message.edge_finish, interval);
        report(message.ticket, message.to, {{message.from}, lasts});
        due = message.reported_until = now + lasts;
      }
      result = std::min(due, result.value_or(due));
    }
  return result;
}

size_t network_model::connection_between(size_t from_host, size_t to_host) {
  auto [entry, is_new]
    = connection_index_.try_emplace({from_host, to_host}, connections_.size());
  if (is_new) {
    connections_.push_back({{from_host, to_host}});
    update_route(connections_.back());
  }
  return entry->second;
}

void network_model::update_route(connection& channel) const {
  channel.forward
    = topology_->route(channel.state.from_host, channel.state.to_host);
  channel.reverse
    = topology_->route(channel.state.to_host, channel.state.from_host);
}

std::span<tcp_window> network_model::streams_for(connection& channel,
                                                 int64_t count) const {
  auto& state = channel.state;
  state.streams_in_use = static_cast<size_t>(count);
  for (; state.streams < state.streams_in_use; ++state.streams) {
    auto name = fmt::format("connection {}", state.to_host);
    if (state.streams > 0)
      name += fmt::format(", stream {}", state.streams);
    channel.streams.emplace_back(
      random_stream{seed_, static_cast<int64_t>(state.from_host), name});
  }
  return std::span{channel.streams}.first(state.streams_in_use);
}

void network_model::start_transmission(size_t index) {
  auto& channel = connections_[index];
  auto [path, settings, max_rate]
    = conditions_of(channel.forward.total, channel.reverse.total,
                    topology_->description().transport);
  // This message's segments reveal a lost last segment of the previous one
  // within a round trip, which may be sooner than its timeout.
  end_stall(index, now_ + bounded_duration(path.round_trip));
  auto size = packetize(channel.queue.front().bytes);
  channel.state.started = now_;
  channel.state.transmission = send_striped(
    streams_for(channel, std::min(settings.connections, size.segments)),
    to_seconds(now_), size.segments, path, settings);
  flows_.start(index, channel.forward.links, channel.reverse.links,
               plan_of(size, channel.state.transmission, max_rate,
                       !channel.forward.links.empty()));
}

void network_model::finish_transmission(size_t index) {
  auto& channel = connections_[index];
  auto message = channel.queue.front();
  channel.queue.pop_front();
  for (auto& stream :
       std::span{channel.streams}.first(channel.state.streams_in_use))
    stream.finish(to_seconds(now_));
  // Recovery from a loss overlaps with sending the segments that follow it.
  const auto& sent = channel.state.transmission;
  auto overlap = to_seconds(now_ - channel.state.started)
                 * static_cast<double>(sent.segments_after_loss)
                 / static_cast<double>(packetize(message.bytes).segments);
  auto done
    = now_ + bounded_duration(std::max(0.0, sent.recovery_time - overlap));
  // If the very last segment is lost, the arrival time depends on whether
  // another message follows, so it cannot be announced yet.
  if (sent.recovery_time > 0 && sent.segments_after_loss == 0) {
    channel.state.stalled = message;
    channel.state.timeout = done;
    timeouts_.emplace(done, index);
  } else {
    deliver(channel, message, done);
  }
  if (!channel.queue.empty())
    start_when_ready(index);
}

void network_model::end_stall(size_t index, duration time) {
  auto& channel = connections_[index];
  auto message = std::exchange(channel.state.stalled, {});
  if (message.ticket == no_ticket)
    return;
  timeouts_.erase({channel.state.timeout, index});
  deliver(channel, message, std::min(time, channel.state.timeout));
}

void network_model::deliver(connection& channel, const queued_message& message,
                            duration time) {
  // TCP delivers in order.
  channel.state.last_arrival = std::max(channel.state.last_arrival,
                                        time + channel.forward.total.latency);
  arrivals_.push_back(
    {message.ticket,
     std::max(channel.state.last_arrival,
              message.edge_finish + channel.forward.total.latency)});
}

void network_model::change(std::shared_ptr<const network_topology> topology,
                           duration now) {
  auto is_same = topology->digest() == topology_->digest();
  topology_ = std::move(topology);
  if (is_same)
    return;
  now_ = std::max(now_, now);
  reroute();
}

void network_model::reroute() {
  auto before = std::exchange(flows_, scheduler_for(*topology_));
  busy_until_.resize(topology_->description().hosts.size());
  for (size_t i = 0; i < connections_.size(); ++i) {
    auto& channel = connections_[i];
    update_route(channel);
    if (before.is_running(i))
      flows_.start(i, channel.forward.links, channel.reverse.links,
                   before.remainder(i, now_));
  }
}

void network_model::visit_state(state_visitor& visitor, duration now) {
  // Flatten the connections into lists of plain records, and rebuild them from
  // these lists afterward. The same code thus saves and restores.
  std::vector<connection_state> states;
  std::vector<tcp_window> streams;
  std::vector<queued_message> messages;
  for (const auto& channel : connections_) {
    states.push_back(channel.state);
    streams.insert(streams.end(), channel.streams.begin(),
                   channel.streams.end());
    messages.insert(messages.end(), channel.queue.begin(), channel.queue.end());
  }
  auto digest = topology_->digest();
  visit_value(visitor, "topology", digest);
  visit_value(visitor, "now", now_);
  visit_value(visitor, "next_ticket", next_ticket_);
  visit_records(visitor, "busy_until", busy_until_);
  visit_records(visitor, "rounds", rounds_);
  visit_records(visitor, "connections", states);
  visit_records(visitor, "streams", streams);
  visit_records(visitor, "messages", messages);
  visit_nested(visitor, "scheduler", flows_);
  restore_connections(states, streams, messages);
  if (digest != topology_->digest()) {
    now_ = std::max(now_, now);
    reroute();
  }
  check_network_state(flows_.link_count() == topology_->links().size());
}

void network_model::restore_connections(
  const std::vector<connection_state>& states,
  std::span<const tcp_window> streams,
  const std::vector<queued_message>& messages) {
  const auto& network = topology_->description();
  busy_until_.resize(network.hosts.size());
  connections_.clear();
  connection_index_.clear();
  timeouts_.clear();
  preparing_.clear();
  check_network_state(rounds_.size() == network.host_of_node.size());
  check_network_state(std::ranges::all_of(streams, &tcp_window::is_valid));
  for (const auto& state : states) {
    check_network_state(
      std::max(state.from_host, state.to_host) < network.hosts.size()
      && !connection_index_.contains({state.from_host, state.to_host})
      && state.streams_in_use <= state.streams
      && state.streams <= streams.size());
    auto index = connection_between(state.from_host, state.to_host);
    connections_[index].state = state;
    auto own = streams.first(state.streams);
    connections_[index].streams.assign(own.begin(), own.end());
    streams = streams.subspan(state.streams);
    if (state.stalled.ticket != no_ticket)
      timeouts_.emplace(state.timeout, index);
  }
  for (const auto& message : messages) {
    for (auto node : {message.from, message.to})
      check_network_state(static_cast<size_t>(node)
                          < network.host_of_node.size());
    auto index = connection_between(topology_->host_of(message.from),
                                    topology_->host_of(message.to));
    connections_[index].queue.push_back(message);
  }
  check_network_state(flows_.id_limit() <= connections_.size());
  for (size_t i = 0; i < connections_.size(); ++i) {
    const auto& queue = connections_[i].queue;
    if (queue.empty()) {
      check_network_state(!flows_.is_running(i));
    } else if (!flows_.is_running(i)) {
      check_network_state(queue.front().ready >= now_);
      preparing_.emplace(queue.front().ready, i);
    }
  }
}

} // namespace caps
