// Measures how well a simulated network reproduces recorded message delays.
// `fit_network` minimizes this error. It compares drain times: from sending a
// message until it and all earlier messages with the same sending or receiving
// host have arrived. Real TCP shares a link less evenly than the model, but
// drains it at the same time.
//
// A message that is not `is_scored`, such as one during warm-up, loads the
// links but has no weight in the error.

#include "runtime/experiments/calibration/traffic_replay.hpp"

#include "actors/links/link_traffic.hpp"
#include "actors/network/network_model.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <map>
#include <numeric>

namespace caps {

namespace {

/// Added to all delays, so that scheduling noise in the shortest ones does not
/// dominate their relative error. In seconds.
constexpr double delay_floor = 0.5e-3;

constexpr size_t random_samples = 8;

/// The weight of a message that competes with later ones. Its drain time
/// depends on the order in which the link serves them.
constexpr double overlapped_weight = 0.05;

/// The factor of the error of a message that arrived sooner than the network
/// allows. With packet loss, this bound is sharper than the typical delay.
constexpr double too_fast_penalty = 50;

bool has_packet_loss(const network_topology& network) {
  return std::ranges::any_of(network.links(),
                             [](const auto& x) { return x.packet_loss > 0; });
}

bool has_jitter(const recorded_traffic& traffic) {
  return std::ranges::any_of(traffic.links, [](const auto& entry) {
    return entry.second.jitter.count() > 0 || entry.second.reorder > 0;
  });
}

/// Returns the unbiased estimate of the continuous ranked probability score,
/// E|X - observed| - E|X - X'| / 2, where X and X' are independent predictions
/// of a message's delay. For one sample, this is the absolute error.
double score_of(const std::vector<std::vector<double>>& samples, size_t message,
                double observed) {
  auto count = static_cast<double>(samples.size());
  double result = 0;
  for (size_t a = 0; a < samples.size(); ++a) {
    auto predicted = samples[a][message];
    result += std::abs(predicted - observed) / count;
    for (size_t b = 0; b < a; ++b)
      result
        -= std::abs(predicted - samples[b][message]) / (count * (count - 1));
  }
  return result;
}

} // namespace

traffic_replay::traffic_replay(const recorded_traffic& traffic,
                               const network_description& network,
                               uint64_t seed)
  : traffic_(traffic), seed_(seed), host_count_(network.hosts.size()),
    is_random_(has_packet_loss(network_topology{network})
               || has_jitter(traffic)) {
  for (const auto& message : traffic.messages) {
    hosts_.emplace_back(
      network.host_of_node[static_cast<size_t>(message.request.from)],
      network.host_of_node[static_cast<size_t>(message.request.to)]);
    sent_.push_back(to_seconds(message.sent));
    arrived_.push_back(to_seconds(message.arrived));
  }
  recorded_ = log_drain_times(arrived_);
  weights_ = message_weights();
}

bool traffic_replay::is_overlapped(size_t message) const {
  auto [from, to] = hosts_[message];
  for (auto i = message; i < sent_.size() && sent_[i] < arrived_[message]; ++i)
    if (sent_[i] > sent_[message]
        && (hosts_[i].first == from || hosts_[i].second == to))
      return true;
  return false;
}

std::vector<double> traffic_replay::message_weights() const {
  const auto& messages = traffic_.messages;
  auto size_class = [&](size_t i) -> uint64_t {
    return std::bit_width(messages[i].request.bytes / 1024);
  };
  std::vector<double> result(messages.size());
  std::map<uint64_t, double> totals;
  // With random delays, a lower weight for overlaps would favor lucky messages.
  for (size_t i = 0; i < result.size(); ++i) {
    if (messages[i].is_scored)
      result[i] = !is_random_ && size_class(i) > 0 && is_overlapped(i)
                    ? overlapped_weight
                    : 1;
    totals[size_class(i)] += result[i];
  }
  // Rare sizes count more, because only different sizes separate latency from
  // capacity.
  for (size_t i = 0; i < result.size(); ++i)
    if (messages[i].is_scored)
      result[i] /= std::sqrt(totals[size_class(i)]);
  auto sum = std::accumulate(result.begin(), result.end(), 0.0);
  for (auto& weight : result)
    weight /= sum;
  return result;
}

double traffic_replay::error(network_description network) const {
  auto topology = std::make_shared<const network_topology>(std::move(network));
  std::vector<times> samples(is_random_ ? random_samples : 1);
  // A simulated run must not be fitted with its own random numbers.
  for (size_t k = 0; k < samples.size(); ++k)
    samples[k] = log_drain_times(simulate(topology, seed_ + 1 + k));
  double result = is_random_ ? too_fast_penalty * too_fast_error(*topology) : 0;
  for (size_t i = 0; i < recorded_.size(); ++i)
    result += weights_[i] * score_of(samples, i, recorded_[i]);
  return result;
}

double traffic_replay::too_fast_error(const network_topology& network) const {
  auto slack = to_seconds(traffic_.clock_uncertainty);
  double result = 0;
  for (size_t i = 0; i < sent_.size(); ++i) {
    auto path = network.route(hosts_[i].first, hosts_[i].second).total;
    // A token bucket passes its first packets at once.
    auto bytes = packetize(traffic_.messages[i].request.bytes).wire_bytes
                 - 2 * packet_bytes;
    auto bound
      = to_seconds(path.latency) + std::max(0.0, bytes) / path.capacity;
    auto delay = std::max(0.0, arrived_[i] - sent_[i] + slack);
    if (delay < bound)
      result += weights_[i]
                * std::log((bound + delay_floor) / (delay + delay_floor));
  }
  return result;
}

traffic_replay::times
traffic_replay::simulate(const std::shared_ptr<const network_topology>& network,
                         uint64_t seed) const {
  std::map<std::pair<node_id, node_id>, link_traffic> links;
  for (const auto& [edge, link] : traffic_.links)
    links.try_emplace(edge, link, random_stream{seed + (links.size() << 32)});
  network_model model{network, seed};
  // Send each message at its recorded time, and note the delay that [link]
  // injects. The arrival times of the network model are added below.
  times result;
  for (const auto& message : traffic_.messages) {
    transfer transfer{message.request, {}, {}};
    auto link = links.find({transfer.request.from, transfer.request.to});
    // As in a run, an ideal network leaves the whole delay to [link]. The model
    // then only supplies the send time.
    if (link != links.end() && network->is_ideal())
      transfer.outcome
        = link->second.send(message.sent, transfer.request.bytes);
    else if (link != links.end())
      link->second.apply_to(transfer, message.sent, transfer.request.bytes);
    model.send(message.sent, transfer.request);
    result.push_back(to_seconds(transfer.outcome.delays[0]));
  }
  while (auto next = model.next_event())
    model.advance(*next);
  for (const auto& delivery : model.take_arrivals())
    result[delivery.ticket] += to_seconds(delivery.time);
  return result;
}

traffic_replay::times
traffic_replay::log_drain_times(const times& arrivals) const {
  // For each host, track the latest arrival of the messages that have been sent
  // so far. Messages with the same send time count as earlier than each other.
  times outgoing(host_count_), incoming(host_count_), result;
  for (size_t i = 0, known = 0; i < arrivals.size(); ++i) {
    for (; known < arrivals.size() && sent_[known] <= sent_[i]; ++known) {
      auto [from, to] = hosts_[known];
      outgoing[from] = std::max(outgoing[from], arrivals[known]);
      incoming[to] = std::max(incoming[to], arrivals[known]);
    }
    auto drained = std::max(
      {outgoing[hosts_[i].first], incoming[hosts_[i].second], sent_[i]});
    result.push_back(std::log(drained - sent_[i] + delay_floor));
  }
  return result;
}

} // namespace caps
