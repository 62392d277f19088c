#include "runtime/engine/planning/target_timeout.hpp"

#include "actors/network/tcp_model.hpp"
#include "runtime/engine/planning/compute_plan.hpp"
#include "runtime/engine/planning/network_plan.hpp"
#include "runtime/scenario/target_reader.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <vector>

// Derives the default communication timeout of a run that simulates the costs
// of a large model, the target. Its transfers can take far longer than those of
// the small proxy model that the nodes train.
//
// A timeout that is too short makes nodes continue without their messages, or
// give up their peers. One that is too long delays the recovery from a lost
// message or a crash. The estimates use no data, because studies resolve their
// scenarios without loading any.

namespace caps {

namespace {

/// The model-sized transfers that one wait may span. Four cover a request and
/// its reply with two vectors each, or the state of a node with Adam.
constexpr double vectors_per_wait = 4;

/// Returns the uncompressed size of the target, or of its largest slice.
double largest_message_bytes(const target_model& target, int64_t servers) {
  auto numel = target.layout.numel();
  if (servers > 1) {
    int64_t excess = 0; // slices may have to end at tensor boundaries
    if (target.has_shapes)
      for (const auto& tensor : target.layout.entries())
        excess = std::max(excess, tensor.numel);
    numel = std::min(numel, numel / servers + excess);
  }
  return static_cast<double>(numel * target.element_bytes);
}

/// Returns the time to send `bytes` over each edge of `topology` at once.
/// @param participation the fraction of the edges that are used at a time
double exchange_seconds(const network_topology& network, const graph& topology,
                        double bytes, double participation) {
  const auto& transport = network.description().transport;
  auto wire_bytes = packetize(static_cast<uint64_t>(bytes)).wire_bytes;
  std::map<std::pair<size_t, size_t>, double> messages; // by pair of hosts
  for (node_id from = 0; from < topology.nodes(); ++from)
    for (auto to : topology.out[static_cast<size_t>(from)])
      messages[{network.host_of(from),
                network.host_of(static_cast<node_id>(to))}] += participation;
  double result = 0;
  // The exchange lasts as long as its worst bottleneck. That is either one pair
  // of hosts, limited by TCP's throughput, or a link that several pairs share.
  std::vector<double> messages_of_link(network.links().size());
  std::vector<double> messages_of_host(network.description().hosts.size());
  for (auto [hosts, count] : messages) {
    auto route = network.route(hosts.first, hosts.second);
    for (auto link : route.links)
      messages_of_link[link] += count;
    messages_of_host[hosts.first] += count;
    auto [path, settings, max_rate] = conditions_of(
      route.total, network.route(hosts.second, hosts.first).total, transport);
    auto sending = wire_bytes / approximate_throughput(path, settings);
    result = std::max(result, path.round_trip + std::max(1.0, count) * sending);
  }
  for (link_id link = 0; link < messages_of_link.size(); ++link)
    result = std::max(result, messages_of_link[link] * wire_bytes
                                / network.links()[link].capacity);
  // Add the host costs of the busiest sender.
  const auto& costs = network.description().costs;
  return result + to_seconds(costs.per_synchronization)
         + std::ranges::max(messages_of_host)
             * to_seconds(costs.time_of(static_cast<uint64_t>(bytes)));
}

/// Returns the time to send `bytes` over the slowest [link] or [[edge]].
double slowest_edge_seconds(const scenario& scenario, double bytes) {
  auto seconds = [bytes](const link_model& link) {
    return to_seconds(link.latency)
           + (link.bandwidth > 0 ? bytes / link.bandwidth : 0);
  };
  auto result = seconds(scenario.link);
  for (const auto& edge : scenario.link_overrides)
    result = std::max(result, seconds(edge.link));
  return result;
}

double longest_wait_seconds(const scenario& scenario, const graph& topology,
                            const exchange_schedule& schedule,
                            const source_map& locations) {
  auto target = make_target(scenario.target);
  auto needs = scenario.protocol.factory()->servers();
  auto bytes = largest_message_bytes(target, needs.servers);
  auto clients = scenario.nodes;
  auto participation
    = needs.rounds && needs.rounds->sites == 0
        ? static_cast<double>(needs.rounds->concurrency_of(clients))
            / static_cast<double>(clients)
        : 1;
  auto network = plan_network(scenario.network, topology.nodes(), locations);
  auto exchange
    = std::max(exchange_seconds(*network, topology, bytes, participation),
               slowest_edge_seconds(scenario, bytes));
  // If edges take turns, each may wait for the previous one.
  auto turns
    = schedule.uses_all_edges() ? 1 : std::min(schedule.round(), clients);
  return vectors_per_wait * static_cast<double>(turns) * exchange
         + straggler_seconds(scenario, target, schedule.round(), locations);
}

} // namespace

void adapt_timeout_to_target(scenario& scenario, const graph& topology,
                             const exchange_schedule& schedule,
                             const source_map& locations) {
  constexpr double seconds_max = 365 * 24 * 3600;
  auto is_adaptive = scenario.exchange_timeout == "adaptive";
  if (!scenario.target.is_set()
      || locations.is_set(is_adaptive ? "communication.timeout_max"
                                      : "communication.timeout"))
    return;
  auto wait = longest_wait_seconds(scenario, topology, schedule, locations);
  auto timeout
    = exchange_plan{}.timeout
      + std::chrono::seconds{std::llround(std::min(seconds_max, wait))};
  if (is_adaptive)
    scenario.exchange_timeout_max = timeout;
  else
    scenario.exchange_timeout = to_text(timeout);
}

} // namespace caps
