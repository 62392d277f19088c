// Orders the nodes of a ring all-reduce, so that the ring crosses slow links
// rarely. Planning does this once, and only if the protocol asks for an order
// by latency or for a hierarchical all-reduce. Otherwise the ring follows the
// ids. Also decides whether a simulation condenses the ring's messages.

#include "runtime/engine/planning/ring_plan.hpp"

#include "actors/membership/view_graph.hpp"
#include "runtime/engine/planning/network_plan.hpp"
#include "runtime/engine/planning/plan.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <tuple>

namespace caps {

namespace {

/// Returns the places (hosts or sites) of `network.matrix` in a cycle of low
/// total latency: a nearest-neighbor tour, improved by 2-opt (Croes 1958). The
/// links of hosts and sites add the same latency to every tour.
std::vector<size_t> short_tour(const network_description& network) {
  auto places = network.places.size();
  auto round_trip = [&](size_t a, size_t b) {
    return network.paths[a * places + b].latency
           + network.paths[b * places + a].latency;
  };
  std::vector<size_t> tour(places);
  std::iota(tour.begin(), tour.end(), 0);
  // Always continue to the nearest place that has not been visited.
  for (auto next = tour.begin() + 1; next != tour.end(); ++next)
    std::iter_swap(
      next, std::ranges::min_element(next, tour.end(), {}, [&](size_t to) {
        return round_trip(next[-1], to);
      }));
  // Reverse segments of the tour for as long as that shortens it.
  for (auto has_improved = true; std::exchange(has_improved, false);)
    for (auto first = tour.begin() + 1; first != tour.end(); ++first)
      for (auto last = first + 1; last != tour.end(); ++last) {
        auto before = first[-1];
        auto after = last + 1 != tour.end() ? last[1] : tour.front();
        if (round_trip(before, *last) + round_trip(*first, after)
            < round_trip(before, *first) + round_trip(*last, after)) {
          std::reverse(first, last + 1);
          has_improved = true;
        }
      }
  return tour;
}

void check_overlap(const scenario& scenario, const source_map& locations) {
  auto refuse = [&](std::string_view reason) {
    locations.refuse("protocol.buckets", reason);
  };
  if (scenario.clock != "virtual")
    refuse("only the virtual clock can overlap the backward pass; remove this "
           "key, or simulate the run in one process");
  if (scenario.max_grad_norm > 0)
    refuse("training.max_grad_norm needs a node's whole gradient before any of "
           "it is sent; use protocol.max_grad_norm, which clips the mean");
}

} // namespace

ring_layout plan_ring(const scenario& scenario, const source_map& locations) {
  auto factory = scenario.protocol.factory();
  auto needs = factory->forms_ring() ? factory->ring() : ring_requirements{};
  if (needs.overlaps_backward_pass)
    check_overlap(scenario, locations);
  if (!needs.orders_by_latency && !needs.is_hierarchical)
    return {};
  auto topology = plan_network(scenario, scenario.nodes, locations);
  const auto& network = topology->description();
  std::vector<size_t> stop_of_place(network.places.size());
  if (needs.orders_by_latency)
    for (size_t stop = 0; auto place : short_tour(network))
      stop_of_place[place] = stop++;
  // Sort the nodes by site, then by host, so that the ring enters and leaves
  // each only once. A site or host ranks where its first node is on the tour.
  using rank = std::pair<size_t, size_t>;
  auto nodes = network.host_of_node.size();
  auto host_of = [&](size_t id) { return network.host_of_node[id]; };
  auto site_of = [&](size_t id) {
    return network.hosts[host_of(id)].site.value_or(network.sites.size()
                                                    + host_of(id));
  };
  std::map<size_t, rank> site_ranks;
  std::map<size_t, rank> host_ranks;
  for (size_t id = 0; id < nodes; ++id) {
    rank own{stop_of_place[network.hosts[host_of(id)].place], id};
    host_ranks.try_emplace(host_of(id), own);
    auto& first = site_ranks.try_emplace(site_of(id), own).first->second;
    first = std::min(first, own);
  }
  std::vector<size_t> order(nodes);
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [&](size_t id) {
    return std::tuple{site_ranks.at(site_of(id)), host_ranks.at(host_of(id)),
                      id};
  });
  ring_layout result{std::vector<int64_t>(nodes)};
  for (int64_t position = 0; auto id : order)
    result.positions[id] = position++;
  for (size_t id = 0; needs.is_hierarchical && id < nodes; ++id)
    result.sites.push_back(static_cast<int64_t>(site_of(id)));
  return result;
}

graph ring_graph(const ring_layout& layout, int64_t nodes) {
  auto result = empty_graph(nodes, true);
  std::set<node_id> all;
  for (node_id id = 0; id < nodes; ++id)
    all.insert(id);
  auto edges = edges_among(
    {.out = result.out, .in = result.out, .ring = true, .layout = layout}, all,
    [](node_id, node_id) { return false; });
  for (auto from : all)
    for (auto to : edges[static_cast<size_t>(from)].out)
      add_edge(result, from, to);
  return result;
}

std::shared_ptr<ring_path> path_of_ring(const run_plan& plan) {
  const auto& training = plan.training;
  auto has_one_edge
    = [](const node_config& node) { return node.out_neighbors.size() == 1; };
  if (!plan.facts.is_ring || !std::ranges::all_of(plan.nodes, has_one_edge))
    return nullptr;
  auto result = std::make_shared<ring_path>();
  result->network = training.network;
  result->seed = training.seed;
  result->is_disturbed = training.communication.loses_messages;
  for (node_id id = 0; result->nodes.size() < plan.nodes.size();) {
    const auto& node = plan.nodes[static_cast<size_t>(id)];
    result->nodes.push_back(std::exchange(id, node.out_neighbors.front()));
    auto found = node.links.find(id);
    result->links.push_back(found != node.links.end() ? found->second
                                                      : link_model{});
    if (node.crash_at || result->links.back().duplicate > 0)
      result->is_disturbed = true;
  }
  return result;
}

std::shared_ptr<const ring_path> plan_condensed_ring(const run_plan& plan) {
  // A smaller ring has hardly more messages than a condensed one.
  constexpr node_id nodes_min = 5;
  const auto& training = plan.training;
  // Elastic membership and unequal initial models need the nodes to exchange
  // their replicas. Adaptive timeouts follow the time of single chunks.
  if (plan.scenario.clock != "virtual" || training.nodes < nodes_min
      || training.is_elastic || !training.shared_init
      || training.communication.adaptive
      || !training.protocol->ring().sends_plain_sums)
    return nullptr;
  auto path = path_of_ring(plan);
  return path && !path->is_disturbed ? path : nullptr;
}

} // namespace caps
