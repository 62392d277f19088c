// The communication graph of a run, as shown in its report. It comes from the
// rebuilt plan. If that fails, the edges come from the recording or the run's
// results instead, without mixing weights.

#include "runtime/reporting/report/run_graph.hpp"

#include "actors/links/node_grid.hpp"
#include "runtime/scenario/topology/degrees.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

std::vector<std::string> mixing_properties(const run_plan& plan) {
  auto [low, high] = degrees_of(plan.topology);
  std::vector<std::string> result{fmt::format(
    "{} {}, degree {} to {}", plan.topology.edges(),
    plan.topology.directed ? "directed edges" : "edges", low, high)};
  const auto& properties = plan.mixing_properties;
  result.push_back(fmt::format(
    "{}{} weights, {}", plan.scenario.lazy ? "lazy " : "", plan.scenario.mixing,
    properties.not_doubly_stochastic.empty()
      ? "doubly stochastic"
      : "not doubly stochastic: " + properties.not_doubly_stochastic));
  if (properties.spectral_gap)
    result.push_back(
      fmt::format("spectral gap {:.4g}", *properties.spectral_gap));
  return result;
}

} // namespace

run_graph graph_of(const run_plan& plan, const finished_run& run) {
  run_graph result;
  result.nodes = plan.topology.nodes();
  for (size_t from = 0; from < plan.topology.out.size(); ++from)
    for (auto to : plan.topology.out[from]) {
      auto& weight = result.edges[{static_cast<int64_t>(from), to}];
      if (plan.facts.uses_mixing)
        weight = weight_between(plan.mixing, static_cast<size_t>(to), from);
    }
  if (plan.facts.uses_mixing)
    result.facts = mixing_properties(plan);
  else if (plan.facts.outline.roles.servers == 0)
    result.facts = {fmt::format("{} edges; {} does not use mixing weights",
                                plan.topology.edges(), run.protocol)};
  return result;
}

run_graph graph_without_weights(const recording_file* file,
                                const finished_run& run) {
  run_graph result;
  if (run.has_model) // a launched program has no mixing weights
    result.facts
      = {"mixing weights are unknown: the scenario could not be loaded"};
  if (file != nullptr) {
    result.nodes = std::ssize(file->nodes());
    for (const auto& node : file->nodes())
      for (auto to : node.neighbors)
        if (node.id >= 0 && node.id < result.nodes && to >= 0
            && to < result.nodes)
          result.edges.try_emplace({node.id, to});
    return result;
  }
  result.nodes = run.nodes;
  for (const auto& edge : run.edges)
    if (edge.from >= 0 && edge.to >= 0) {
      result.edges.try_emplace({edge.from, edge.to});
      result.nodes = std::max(
        {result.nodes, int64_t{edge.from} + 1, int64_t{edge.to} + 1});
    }
  return result;
}

int64_t grid_columns(const run_graph& graph, const finished_run& run) {
  auto is_grid
    = run.outline.topology == "grid" || run.outline.topology == "torus";
  // The scenario has not been validated if its dataset is unavailable.
  if (!is_grid || graph.nodes != run.nodes || graph.nodes <= 0
      || graph.nodes > std::ssize(graph.edges))
    return 0;
  auto rows = run.topology_rows == 0 ? near_square_rows(graph.nodes)
                                     : run.topology_rows;
  return rows > 0 && graph.nodes % rows == 0 ? graph.nodes / rows : 0;
}

} // namespace caps
