#include "runtime/run/settled_graph.hpp"

#include "models/errors.hpp"
#include "runtime/run/key_checks.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <string_view>
#include <vector>

namespace caps {

namespace {

/// Every worker with every server, which come after them.
graph connect_servers(int64_t workers, int64_t servers) {
  auto result = empty_graph(workers + servers);
  for (int64_t server = workers; server < workers + servers; ++server)
    for (int64_t worker = 0; worker < workers; ++worker)
      add_edge(result, worker, server);
  return result;
}

graph draw_graph(const scenario& x, const source_map& places) {
  auto servers = x.protocol.recipe()->servers().servers;
  if (servers > 0)
    return connect_servers(x.nodes, servers);
  return places.locate("topology.kind", [&] {
    auto seed = static_cast<uint64_t>(x.seed);
    random_stream stream{seed, no_node, "topology"};
    auto result = x.topology.recipe()->make(x.nodes, stream);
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
communication_mode resolve_mode(const scenario& x, const used_settings& used,
                                const source_map& places) {
  auto supported = x.protocol.recipe()->modes();
  // A protocol with its own schedule ignores the settings of a base file.
  if (x.mode == "auto"
      || (!used.swaps
          && places.said_over("protocol.name", "communication.mode")))
    return supported.at(0);
  // Earlier versions ran any protocol without waiting; such runs still replay.
  if (places.recorded() && x.mode == "overlap")
    return communication_mode::overlap;
  std::vector<std::string_view> names;
  for (auto mode : supported)
    if (names.emplace_back(mode_name(mode)) == x.mode)
      return mode;
  throw input_error(fmt::format("{}: communication.mode: {} as configured does "
                                "not support \"{}\"; use \"{}\"",
                                places.where("communication.mode"),
                                x.protocol.name(), x.mode,
                                fmt::join(names, "\" or \"")));
}

void require_two_way_edges(const graph& topology, const swap_schedule& schedule,
                           const source_map& places) {
  if (topology.directed || !schedule.symmetric())
    throw input_error(fmt::format(
      "{}: communication.mode: \"async\" needs a reply over every edge, but "
      "this {} sends one way; use \"sync\" or \"overlap\"",
      places.where("communication.mode"),
      topology.directed ? "topology" : "communication.kind"));
}

swap_plan make_swaps(const scenario& x, const graph& topology,
                     const source_map& places) {
  swap_plan result;
  auto each = places.locate("communication.kind", [&] {
    return x.swaps.recipe()->make(
      {topology.out, topology.directed, static_cast<uint64_t>(x.seed)});
  });
  auto recipe = x.protocol.recipe();
  result.schedule = after_rounds(std::move(each), recipe->local_steps());
  if (recipe->servers().servers == 0)
    result.mode = resolve_mode(x, recipe->uses(result), places);
  if (result.mode == communication_mode::async && recipe->uses(result).swaps)
    require_two_way_edges(topology, *result.schedule, places);
  if (result.mode == communication_mode::overlap)
    result.dual_relaxation = x.dual_relaxation;
  result.adapts = x.swap_timeout == "adaptive";
  result.timeout = x.swap_timeout_max;
  if (!result.adapts)
    places.locate("communication.timeout",
                  [&] { result.timeout = parse_duration(x.swap_timeout); });
  result.missed_max = x.max_missed;
  return result;
}

} // namespace

std::pair<graph, swap_plan> draw_settled(scenario& x,
                                         const source_map& places) {
  auto recipe = x.protocol.recipe();
  swap_plan swaps;
  if (recipe->servers().servers > 0)
    settle_unused(x, recipe->uses(swaps), places);
  auto topology = draw_graph(x, places);
  swaps = make_swaps(x, topology, places);
  settle_unused(x, recipe->uses(swaps), places);
  if (recipe->servers().servers == 0)
    x.mode = mode_name(swaps.mode);
  return {std::move(topology), std::move(swaps)};
}

void settle(loaded_scenario& loaded) {
  draw_settled(loaded.content, loaded.places);
}

} // namespace caps
