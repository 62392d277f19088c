// The planning step that determines each node's neighbors (the topology) and
// after which steps they communicate (the exchange plan).

#include "runtime/engine/planning/communication_setup.hpp"

#include "actors/protocols/groups/clients/hierarchy.hpp"
#include "messages/base/checked_arithmetic.hpp"
#include "messages/base/errors.hpp"
#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/engine/planning/privacy_plan.hpp"
#include "runtime/engine/planning/ring_plan.hpp"
#include "runtime/scenario/node_count.hpp"
#include "runtime/scenario/protocol_parts.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <string_view>
#include <vector>

namespace caps {

namespace {

/// Returns the complete bipartite graph of workers and servers. Server ids
/// follow worker ids.
graph connect_servers(int64_t workers, int64_t servers) {
  require_memory_for_edges(workers, servers);
  auto result = empty_graph(workers + servers);
  for (int64_t server = workers; server < workers + servers; ++server)
    for (int64_t worker = 0; worker < workers; ++worker)
      add_edge(result, worker, server);
  return result;
}

graph complete_graph(int64_t nodes) {
  random_stream unused{0};
  return built_in_topologies().at("full").factory()->make(nodes, unused);
}

/// Returns the complete graph, marked as directed. A ring is directed too, so
/// an [[edge]] entry means the same in a butterfly and in a ring all-reduce.
graph butterfly_graph(int64_t nodes) {
  auto result = complete_graph(nodes);
  result.directed = true;
  return result;
}

/// Returns the tree of clients, site aggregators and the server.
graph connect_sites(const hierarchy& tree) {
  if (tree.sites > tree.clients)
    throw input_error(fmt::format("protocol.sites: is {}, but there are only "
                                  "{} clients; increase nodes.count",
                                  tree.sites, tree.clients));
  auto result = empty_graph(tree.clients + 1 + tree.sites);
  for (int64_t node = 0; node < result.nodes(); ++node)
    if (node != tree.server())
      add_edge(result, node, tree.parent_of(node));
  return result;
}

/// Returns the graph that the protocol dictates, or else that of [topology].
graph build_topology(const scenario& scenario, const ring_layout& ring,
                     const source_map& locations) {
  if (auto sites = count_sites(scenario); sites > 0)
    return locations.locate(
      "protocol.sites", [&] { return connect_sites({scenario.nodes, sites}); });
  auto servers = scenario.protocol.factory()->servers().servers;
  if (servers > 0)
    return locations.locate("protocol.servers", [&] {
      return connect_servers(scenario.nodes, servers);
    });
  if (scenario.protocol.factory()->ring().is_butterfly)
    return locations.locate("protocol.collective",
                            [&] { return butterfly_graph(scenario.nodes); });
  if (scenario.protocol.factory()->forms_ring())
    return ring_graph(ring, scenario.nodes);
  if (scenario.protocol.factory()->program())
    return complete_graph(scenario.nodes);
  return locations.locate("topology.kind", [&] {
    auto seed = static_cast<uint64_t>(scenario.seed);
    random_stream stream{seed, no_node, "topology"};
    auto result = scenario.topology.factory()->make(scenario.nodes, stream);
    if (!is_connected(result))
      throw input_error(fmt::format(
        "the graph is not connected: from node 0 only nodes {} can be reached",
        fmt::join(reachable_from_first(result), ", ")));
    return result;
  });
}

std::string_view mode_name(communication_mode mode) {
  constexpr std::array names{"sync", "async", "overlap"};
  return names.at(static_cast<size_t>(mode));
}

/// Returns the mode of a peer protocol.
/// @throws input_error if the protocol does not support the scenario's mode
communication_mode resolve_mode(const scenario& scenario,
                                const used_settings& used,
                                const source_map& locations) {
  auto supported = scenario.protocol.factory()->modes();
  // A protocol with its own schedule ignores a mode that the scenario
  // inherited, for example from an included file, before it chose the protocol.
  if (scenario.mode == "auto"
      || (!used.communication
          && locations.overrides_key("protocol.name", "communication.mode")))
    return supported.at(0);
  std::vector<std::string_view> names;
  for (auto mode : supported)
    if (names.emplace_back(mode_name(mode)) == scenario.mode)
      return mode;
  // Suggest declaring the mode only if that can work: a ring has only one mode,
  // and a compressor rules out "async".
  auto factory = scenario.protocol.factory();
  auto is_impossible = factory->forms_ring()
                       || (scenario.mode == "async"
                           && parts_of(scenario).compression.compresses);
  auto line = names_python_protocol(scenario.protocol.name())
                ? fmt::format("set `modes = (\"{}\", \"{}\")` in its class",
                              fmt::join(names, "\", \""), scenario.mode)
                : fmt::format("add `communication_mode::{}` to its `modes`",
                              scenario.mode);
  locations.refuse(
    "communication.mode",
    fmt::format(
      "{} as configured does not support \"{}\"; use \"{}\"{}",
      scenario.protocol.name(), scenario.mode, fmt::join(names, "\" or \""),
      is_impossible
        ? ""
        : ", or, if it is your own and correct in that mode, " + line));
}

exchange_plan make_exchange_plan(const scenario& scenario,
                                 const graph& topology,
                                 const source_map& locations) {
  exchange_plan result;
  auto per_step = locations.locate("communication.kind", [&] {
    return scenario.communication.factory()->make(
      {topology.out, topology.directed, static_cast<uint64_t>(scenario.seed)});
  });
  auto factory = scenario.protocol.factory();
  result.schedule = locations.locate("protocol.local_steps", [&] {
    return with_local_steps(std::move(per_step), factory->local_steps());
  });
  if (factory->servers().servers == 0)
    result.mode = resolve_mode(scenario, factory->uses(result), locations);
  if (result.mode == communication_mode::async
      && factory->uses(result).communication
      && (topology.directed || !result.schedule->symmetric()))
    locations.refuse(
      "communication.mode",
      fmt::format("\"async\" needs a reply over every edge, but this {} sends "
                  "one way; use \"sync\" or \"overlap\"",
                  topology.directed ? "topology" : "communication.kind"));
  if (result.mode == communication_mode::overlap)
    result.dual_relaxation = scenario.dual_relaxation;
  result.adaptive = scenario.exchange_timeout == "adaptive";
  result.waits_for_stragglers = scenario.exchange_timeout == "auto";
  if (result.adaptive)
    result.timeout = scenario.exchange_timeout_max;
  else if (result.waits_for_stragglers)
    result.timeout = std::chrono::seconds{10};
  else
    locations.locate("communication.timeout", [&] {
      result.timeout = parse_duration(scenario.exchange_timeout);
    });
  result.missed_max = scenario.max_missed;
  for (const auto& receivers : topology.out)
    result.mean_degree += static_cast<double>(receivers.size());
  result.mean_degree /= static_cast<double>(topology.nodes());
  return result;
}

} // namespace

std::pair<graph, exchange_plan>
plan_communication(scenario& scenario, const source_map& locations) {
  auto factory = scenario.protocol.factory();
  exchange_plan communication;
  // Servers and rings bring their own graph, so drop the keys that they do not
  // use before building anything. For other protocols, the unused keys can
  // depend on the finished exchange plan.
  if (factory->servers().servers > 0 || factory->forms_ring())
    reset_unused_keys(scenario, factory->uses(communication), locations);
  auto ring = plan_ring(scenario, locations);
  auto topology = build_topology(scenario, ring, locations);
  communication = make_exchange_plan(scenario, topology, locations);
  communication.ring = std::move(ring);
  reset_unused_keys(scenario, factory->uses(communication), locations);
  locations.locate("evaluation.rounds", [&] {
    checked_product(
      {scenario.rounds_every, communication.schedule->round()},
      "evaluation.rounds: the number of steps between measurements");
  });
  if (factory->servers().servers == 0)
    scenario.mode = mode_name(communication.mode);
  return {std::move(topology), std::move(communication)};
}

void normalize_scenario(loaded_scenario& loaded) {
  resolve_privacy(loaded.scenario, loaded.locations);
  plan_communication(loaded.scenario, loaded.locations);
}

} // namespace caps
