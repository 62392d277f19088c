// Computes when the nodes of a ring complete an operation, without sending its
// messages. A rank is a node's position in the ring.

#include "actors/node/ring_timing.hpp"

#include "actors/network/state_records.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <queue>
#include <string>
#include <tuple>
#include <unordered_map>
#include <utility>

namespace caps {

namespace {

/// A message of a ring that is due, or on its way.
struct ring_hop {
  /// When it is sent. Once it is, the delay that its link adds to the arrival.
  std::chrono::nanoseconds time{0};
  /// Decides among messages of the same time, as the virtual clock does.
  size_t order = 0;
  size_t rank = 0;
  size_t hop = 0;

  auto operator<=>(const ring_hop&) const = default;
};

/// Whether all connections of a ring are alike, and none has random delays.
bool has_equal_connections(const ring_path& path) {
  const auto& network = *path.network;
  const auto& link = path.links.front();
  auto nodes = path.nodes.size();
  auto connection_of = [&](size_t rank) {
    auto from = network.host_of(path.nodes[rank]);
    auto to = network.host_of(path.nodes[(rank + 1) % nodes]);
    return std::tuple{network.route(from, to).total,
                      network.route(to, from).total, network.is_shared(from)};
  };
  auto first = connection_of(0);
  if (link.jitter.count() > 0 || link.reorder > 0 || link.trace_latencies
      || std::get<0>(first).packet_loss > 0)
    return false;
  for (size_t rank = 1; rank < nodes; ++rank)
    if (path.links[rank] != link || connection_of(rank) != first)
      return false;
  return true;
}

/// Finds out from the first hops of an operation whether its nodes advance
/// together, and at a constant pace.
class ring_pace {
public:
  using duration = std::chrono::nanoseconds;

  /// The hops between two samples. The first ones let TCP's windows open.
  static constexpr size_t period = 8;
  static constexpr size_t last_hop = 3 * period;

  explicit ring_pace(const ring_traffic& traffic)
    : hops_(traffic.hops), pending_(traffic.starts.size()) {}

  /// Notes that a message is sent. Returns the time per hop once all nodes have
  /// sent `last_hop`, if the pace is steady.
  /// @pre messages are added in the order of time
  std::optional<duration> add(size_t hop, duration now) {
    if (hop > last_hop || hop % period != 0)
      return std::nullopt;
    latest_[hop / period] = now;
    if (hop < last_hop)
      return std::nullopt;
    earliest_ = std::min(earliest_, now);
    if (--pending_ > 0)
      return std::nullopt;
    constexpr int64_t precision = 250; // 0.4 %
    auto before = latest_[2] - latest_[1];
    auto after = latest_[3] - latest_[2];
    auto per_hop = (before + after) / int64_t{2 * period};
    auto total = per_hop * static_cast<int64_t>(hops_);
    if (std::chrono::abs(after - before) > after / precision
        || now - earliest_ > total / precision)
      return std::nullopt;
    return per_hop;
  }

private:
  size_t hops_;
  /// The nodes that have not sent `last_hop`, and when the first one did.
  size_t pending_;
  duration earliest_ = duration::max();
  /// When the last node has sent each hop that is a multiple of `period`.
  std::array<duration, 4> latest_{};
};

} // namespace

size_t ring_traffic::size_at(size_t rank, size_t hop) const {
  auto nodes = sizes.size();
  return static_cast<size_t>(sizes[(rank + nodes - hop % nodes) % nodes]);
}

std::vector<int64_t> ring_traffic::bytes_by_rank() const {
  std::vector<int64_t> result(sizes.size());
  for (size_t hop = 0; hop < hops; ++hop)
    result[0] += static_cast<int64_t>(size_at(0, hop));
  // A rank sends its own message, and all but the last of its predecessor's.
  for (size_t rank = 1; rank < sizes.size(); ++rank)
    result[rank] = sizes[rank] + result[rank - 1]
                   - static_cast<int64_t>(size_at(rank - 1, hops - 1));
  return result;
}

std::vector<ring_timing::duration> ring_timing::complete(const ring_path& path,
                                                         ring_traffic traffic) {
  follow(path);
  if (path.network->is_ideal()
      && std::ranges::all_of(path.links, &link_model::ideal))
    return std::vector(path.nodes.size(), std::ranges::max(traffic.starts));
  for (auto& start : traffic.starts)
    start -= skipped_;
  auto ends = path.network->is_ideal() ? over_links(traffic)
                                       : over_network(path, traffic);
  for (auto& end : ends)
    end += skipped_;
  return ends;
}

void ring_timing::follow(const ring_path& path) {
  auto nodes = path.nodes.size();
  for (size_t rank = 0; rank < nodes; ++rank)
    if (rank < links_.size())
      links_[rank].change(path.links[rank]);
    else
      links_.emplace_back(path.links[rank],
                          link_stream(path.seed, path.nodes[rank],
                                      path.nodes[(rank + 1) % nodes]));
  departures_.resize(nodes);
  if (network_)
    network_->change(path.network, {});
  else if (!path.network->is_ideal())
    network_.emplace(path.network, path.seed);
}

/// Links are independent of each other, so the times of one hop follow from
/// those of the previous one.
std::vector<ring_timing::duration>
ring_timing::over_links(const ring_traffic& traffic) {
  auto ready = traffic.starts;
  auto sizes = traffic.sizes;
  std::vector<duration> arrivals(ready.size());
  for (size_t hop = 0; hop < traffic.hops; ++hop) {
    for (size_t rank = 0; rank < ready.size(); ++rank) {
      auto bytes = static_cast<size_t>(sizes[rank]);
      auto outcome
        = links_[rank].send(ready[rank], bytes, /*may_be_lost=*/false);
      arrivals[rank] = ready[rank] + outcome.delays[0];
    }
    // Each message moves on to the next rank.
    std::ranges::rotate(sizes, sizes.end() - 1);
    std::ranges::rotate(arrivals, arrivals.end() - 1);
    std::ranges::transform(ready, arrivals, ready.begin(), std::ranges::max);
  }
  return ready;
}

/// Connections share the links of the network, so its model needs all messages
/// in the order of time.
std::vector<ring_timing::duration>
ring_timing::over_network(const ring_path& path, const ring_traffic& traffic) {
  auto& network = network_.value();
  auto nodes = path.nodes.size();
  auto ready = traffic.starts;
  std::priority_queue<ring_hop, std::vector<ring_hop>, std::greater<>> due;
  std::unordered_map<uint64_t, ring_hop> by_ticket;
  size_t order = 0;
  ring_pace pace{traffic};
  // The hops to simulate, and those that any node has begun.
  auto hops = traffic.hops;
  size_t begun = 0;
  // The model has already finished the previous operation, so it does not know
  // that a rank's last message may still be leaving.
  const auto earliest = departures_;
  auto schedule = [&](size_t rank, size_t hop) {
    if (hop >= hops)
      return;
    due.push({std::max(ready[rank], earliest[rank]), order++, rank, hop});
    begun = std::max(begun, hop + 1);
  };
  auto arrive = [&](const ring_hop& message, duration time) {
    auto next = (message.rank + 1) % nodes;
    ready[next] = std::max(ready[next], time);
    schedule(next, message.hop + 1);
  };
  auto host_of = [&](size_t rank) {
    return path.network->host_of(path.nodes[rank % nodes]);
  };
  auto send = [&](ring_hop message) {
    auto [now, position, rank, hop] = message;
    if (auto per_hop = pace.add(hop, now);
        per_hop && has_equal_connections(path)) {
      skipped_ += *per_hop * static_cast<int64_t>(hops - begun);
      hops = begun;
    }
    auto bytes = traffic.size_at(rank, hop);
    auto& link = links_[rank];
    if (host_of(rank) == host_of(rank + 1))
      return arrive(message, now + link.send(now, bytes, false).delays[0]);
    transfer sent{{path.nodes[rank],
                   path.nodes[(rank + 1) % nodes],
                   bytes,
                   {},
                   traffic.round},
                  {},
                  {}};
    link.apply_to(sent, now, bytes, /*may_be_lost=*/false);
    message.time = sent.outcome.delays[0];
    by_ticket.emplace(network.send(now, sent.request), message);
  };

  for (size_t rank = 0; rank < nodes; ++rank)
    schedule(rank, 0);
  network.restart_at(due.top().time);
  while (!due.empty() || !by_ticket.empty()) {
    auto next = network.next_event();
    if (!due.empty() && (!next || due.top().time <= *next)) {
      auto message = due.top();
      due.pop();
      send(message);
    } else {
      network.advance(next.value());
    }
    for (auto [ticket, time] : network.take_arrivals()) {
      auto message = by_ticket.extract(ticket).mapped();
      if (auto rank = message.rank; message.hop + 1 == hops)
        departures_[rank]
          = time
            - path.network->route(host_of(rank), host_of(rank + 1))
                .total.latency;
      arrive(message, time + message.time);
    }
  }
  while (auto next = network.next_event()) // a snapshot needs it to be idle
    network.advance(*next);
  return ready;
}

void ring_timing::visit_state(state_visitor& visitor, const ring_path& path) {
  follow(path);
  for (size_t rank = 0; auto& link : links_)
    visit_nested(visitor, std::to_string(rank++), link);
  visit_records(visitor, "departures", departures_);
  check_network_state(departures_.size() == path.nodes.size());
  visit_value(visitor, "skipped", skipped_);
  auto has_network = network_.has_value();
  visit_value(visitor, "has_network", has_network);
  if (!has_network)
    return;
  if (!network_)
    network_.emplace(path.network, path.seed);
  visitor.enter("network");
  network_->visit_state(visitor, {});
  visitor.leave();
}

} // namespace caps
