#include "actors/network/network_model.hpp"

#include "models/base/errors.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <type_traits>

namespace caps {

namespace {

double seconds_of(std::chrono::nanoseconds x) {
  return std::chrono::duration<double>(x).count();
}

void check_restored(bool is_valid) {
  if (!is_valid)
    throw input_error("the snapshot's network state is invalid");
}

/// Visits a list as one block, since a network has many thousand records.
/// @pre `T` has no padding
template <class T>
void visit_records(state_visitor& visitor, std::string_view name,
                   std::vector<T>& records) {
  static_assert(std::is_trivially_copyable_v<T>);
  std::string bytes(records.size() * sizeof(T), '\0');
  std::copy_n(reinterpret_cast<const char*>(records.data()), bytes.size(),
              bytes.data());
  visitor.bytes(name, bytes);
  check_restored(bytes.size() % sizeof(T) == 0);
  records.resize(bytes.size() / sizeof(T));
  std::ranges::copy(bytes, reinterpret_cast<char*>(records.data()));
}

} // namespace

network_model::network_model(std::shared_ptr<const network_topology> topology,
                             uint64_t seed)
  : topology_(std::move(topology)), seed_(seed), flows_(topology_->links()),
    busy_until_(topology_->description().hosts.size()) {}

uint64_t network_model::send(duration now, const transfer_request& request) {
  // Messages that are sent at the same time share one update of the rates.
  if (now > now_)
    advance(now);
  auto index = connection_between(topology_->host_of(request.from),
                                  topology_->host_of(request.to));
  auto& queue = connections_[index].queue;
  queue.push_back({next_ticket_, request});
  if (queue.size() == 1)
    start_transmission(index);
  return next_ticket_++;
}

void network_model::advance(duration now) {
  for (;;) {
    flows_.update_rates(now_);
    auto next = flows_.next_finish();
    if (!next || *next > now)
      break;
    now_ = *next;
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
  return is_settled() ? flows_.next_finish() : now_;
}

size_t network_model::connection_between(size_t from_host, size_t to_host) {
  auto [entry, is_new]
    = connection_index_.try_emplace({from_host, to_host}, connections_.size());
  if (is_new) {
    random_stream stream{seed_, static_cast<int64_t>(from_host),
                         fmt::format("connection {}", to_host)};
    connections_.push_back({{from_host, to_host, tcp_window{stream}}});
    update_route(connections_.back());
  }
  return entry->second;
}

void network_model::update_route(connection& x) const {
  auto forward = topology_->route(x.state.from_host, x.state.to_host);
  auto reverse = topology_->route(x.state.to_host, x.state.from_host);
  x.path = forward.total;
  x.round_trip = forward.total.latency + reverse.total.latency;
  x.links.clear();
  for (auto link : forward.links)
    x.links.push_back({link, 1});
  for (auto link : reverse.links) {
    // Both directions share the path within a place.
    auto known = std::ranges::find(x.links, link, &link_use::link);
    if (known != x.links.end())
      known->weight += acknowledgment_ratio;
    else
      x.links.push_back({link, acknowledgment_ratio});
  }
}

void network_model::start_transmission(size_t index) {
  auto& x = connections_[index];
  const auto& request = x.queue.front().request;
  auto size = packetize(request.bytes);
  tcp_path path{
    seconds_of(x.round_trip + 2 * request.edge_latency), x.path.packet_loss,
    packet_bytes / std::min(x.path.capacity, request.edge_bandwidth)};
  const auto& sent = x.state.transmission = x.state.window.send(
    seconds_of(now_), size.segments, path, topology_->description().transport);
  x.state.started = now_;
  auto bytes = size.wire_bytes
               + static_cast<double>(sent.retransmissions) * packet_bytes;
  auto max_rate = request.edge_bandwidth;
  if (sent.window_limited_time > 0)
    max_rate = std::min(max_rate, bytes / sent.window_limited_time);
  flows_.start(index, x.links, bytes, max_rate);
}

void network_model::finish_transmission(size_t index) {
  auto& x = connections_[index];
  auto message = x.queue.front();
  x.queue.pop_front();
  x.state.window.finish(seconds_of(now_));
  // The segments after a loss were sent during its recovery.
  const auto& sent = x.state.transmission;
  auto overlap
    = seconds_of(now_ - x.state.started)
      * static_cast<double>(sent.segments_after_loss)
      / static_cast<double>(packetize(message.request.bytes).segments);
  auto recovery = bounded_duration(std::max(0.0, sent.recovery_time - overlap));
  auto& busy_until = busy_until_[x.state.from_host];
  busy_until = std::max(busy_until, now_)
               + topology_->description().transport.message_overhead;
  // TCP delivers in order.
  x.state.last_arrival
    = std::max(x.state.last_arrival, busy_until + x.path.latency + recovery);
  arrivals_.push_back({message.ticket, x.state.last_arrival});
  if (!x.queue.empty())
    start_transmission(index);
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
  auto before = std::exchange(flows_, flow_model{topology_->links()});
  busy_until_.resize(topology_->description().hosts.size());
  for (size_t i = 0; i < connections_.size(); ++i) {
    auto& x = connections_[i];
    update_route(x);
    if (!x.queue.empty())
      flows_.start(i, x.links, before.remaining(i, now_),
                   before.progress_of(i).max_rate);
  }
}

void network_model::visit_state(state_visitor& visitor, duration now) {
  std::vector<connection_state> states;
  std::vector<queued_message> messages;
  std::vector<flow_model::progress> flows;
  for (size_t i = 0; i < connections_.size(); ++i) {
    const auto& x = connections_[i];
    states.push_back(x.state);
    messages.insert(messages.end(), x.queue.begin(), x.queue.end());
    if (!x.queue.empty())
      flows.push_back(flows_.progress_of(i));
  }
  auto digest = topology_->digest();
  visit_value(visitor, "topology", digest);
  visit_value(visitor, "now", now_);
  visit_value(visitor, "next_ticket", next_ticket_);
  visit_records(visitor, "busy_until", busy_until_);
  visit_records(visitor, "connections", states);
  visit_records(visitor, "messages", messages);
  visit_records(visitor, "flows", flows);
  if (connections_.empty()) { // a model that has sent nothing is being restored
    restore_connections(states, messages);
    restore_flows(flows);
  }
  if (digest != topology_->digest()) {
    now_ = std::max(now_, now);
    reroute();
  }
}

void network_model::restore_connections(
  const std::vector<connection_state>& states,
  const std::vector<queued_message>& messages) {
  const auto& network = topology_->description();
  busy_until_.resize(network.hosts.size());
  for (const auto& x : states) {
    check_restored(std::max(x.from_host, x.to_host) < network.hosts.size()
                   && x.window.is_valid());
    connections_[connection_between(x.from_host, x.to_host)].state = x;
  }
  for (const auto& x : messages) {
    const auto& request = x.request;
    for (auto node : {request.from, request.to})
      check_restored(static_cast<size_t>(node) < network.host_of_node.size());
    check_restored(request.edge_bandwidth > 0);
    auto index = connection_between(topology_->host_of(request.from),
                                    topology_->host_of(request.to));
    connections_[index].queue.push_back(x);
  }
}

void network_model::restore_flows(
  const std::vector<flow_model::progress>& flows) {
  auto next = flows.begin();
  for (size_t i = 0; i < connections_.size(); ++i) {
    if (connections_[i].queue.empty())
      continue;
    check_restored(next != flows.end() && next->remaining >= 0 && next->rate > 0
                   && next->max_rate > 0);
    flows_.restore(i, connections_[i].links, *next++);
  }
}

} // namespace caps
