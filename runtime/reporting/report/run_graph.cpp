#include "runtime/reporting/report/run_graph.hpp"

#include "actors/links/node_grid.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"
#include "runtime/reporting/report/final_metrics.hpp"
#include "runtime/scenario/topology/degrees.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <set>
#include <utility>

namespace caps {

namespace {

using directed_edge = std::pair<int64_t, int64_t>;

/// Returns the receiver's mixing weight for the sender; `nullopt` if unknown or
/// unused.
using weight_of = std::function<std::optional<double>(const directed_edge&)>;

graph_figure::node
to_graph_element(const finished_run& run, int64_t id,
                 const std::map<node_id, metrics_row>& last) {
  graph_figure::node result;
  result.label = std::to_string(id);
  result.about = name_of(run, static_cast<node_id>(id));
  result.central = run.is_server(static_cast<node_id>(id));
  result.color = result.central ? 1 : 0;
  if (auto i = last.find(static_cast<node_id>(id)); i != last.end()) {
    const auto& x = i->second;
    if (run.unit == progress_unit::epoch)
      result.about += fmt::format(", {} epochs", x.position);
    result.about += fmt::format(", {} steps", x.step);
    auto primary = run.selection.primary(x.test.names()).name;
    if (auto value = x.test.get(primary))
      result.about += ", test " + metric_format{primary}.phrase(*value);
  }
  if (!run.views.empty() && !result.central) {
    const auto& live_nodes = run.views.back().live_nodes;
    result.gone = std::ranges::find(live_nodes, static_cast<node_id>(id))
                  == live_nodes.end();
    if (result.gone)
      result.about += ", not in the final view";
  }
  return result;
}

std::string weight_text(const std::optional<double>& x) {
  return x ? fmt::format("{:.3g}", *x) : "";
}

/// Returns the weight if it is the same for all edges.
std::optional<double> common_weight(const std::vector<directed_edge>& arcs,
                                    const weight_of& weight) {
  std::optional<double> result;
  for (const auto& x : arcs) {
    auto own = weight(x);
    if (!own || (result && std::abs(*result - *own) > 1e-12))
      return std::nullopt;
    result = own;
  }
  return result;
}

graph_figure::edge to_graph_element(const directed_edge& x, bool bidirectional,
                                    bool labeled, double max_weight,
                                    const weight_of& weight) {
  auto there = weight(x);
  graph_figure::edge result;
  result.from = static_cast<size_t>(x.first);
  result.to = static_cast<size_t>(x.second);
  result.bidirectional = bidirectional;
  result.about = fmt::format("{} to {}", x.first, x.second);
  if (there)
    result.about += fmt::format(": weight {:.6g}", *there);
  if (labeled)
    result.label = weight_text(there);
  if (auto back = weight({x.second, x.first}); bidirectional && there && back) {
    result.about += fmt::format("; {} to {}: {:.6g}", x.second, x.first, *back);
    if (labeled && std::abs(*there - *back) > 1e-12)
      result.label += " | " + weight_text(back);
  }
  if (there && max_weight > 0)
    result.strength = labeled ? *there / max_weight : 0.35;
  return result;
}

graph_figure draw(const finished_run& run, int64_t nodes,
                  const std::vector<directed_edge>& arcs,
                  const weight_of& weight) {
  graph_figure result;
  result.file = "graph";
  auto last = last_rows(run);
  for (int64_t i = 0; i < nodes; ++i)
    result.nodes.push_back(to_graph_element(run, i, last));
  auto labeled = !common_weight(arcs, weight);
  double max_weight = 0;
  for (const auto& x : arcs)
    max_weight = std::max(max_weight, weight(x).value_or(0));
  std::set<directed_edge> known{arcs.begin(), arcs.end()};
  for (const auto& x : arcs) {
    auto bidirectional = known.contains({x.second, x.first});
    if (!bidirectional || x.first < x.second)
      result.edges.push_back(
        to_graph_element(x, bidirectional, labeled, max_weight, weight));
  }
  auto rectangle = run.topology == "grid" || run.topology == "torus";
  if (rectangle && nodes > 0 && nodes == run.nodes) {
    auto rows = run.topology_rows;
    if (rows == 0)
      rows = near_square_rows(nodes);
    // The scenario has not been validated if its dataset is unavailable.
    if (rows > 0 && nodes % rows == 0)
      result.columns = static_cast<size_t>(nodes / rows);
  }
  return result;
}

report_table edge_table(const finished_run& run,
                        const std::vector<directed_edge>& arcs,
                        const weight_of& weight) {
  report_table result{"edges",
                      "Final metrics by edge",
                      {{"from", "from"},
                       {"to", "to"},
                       {"weight", "weight"},
                       {"parameter distance", "distance"},
                       {"sent", "bytes_sent"},
                       {"messages", "messages_sent"},
                       {"missed", "missed"}}};
  std::map<directed_edge, edge_row> last;
  for (const auto& x : run.edges)
    last[{x.from, x.to}] = x;
  for (const auto& x : arcs) {
    auto i = last.find(x);
    auto row = i == last.end() ? edge_row{} : i->second;
    result.add({cell_of(x.first), cell_of(x.second), cell_of(weight(x), 4),
                significant_cell(row.distance, 4),
                bytes_cell(static_cast<double>(row.bytes_sent)),
                cell_of(static_cast<int64_t>(row.messages_sent)),
                cell_of(static_cast<int64_t>(row.missed))});
  }
  return result;
}

run_graph make(const finished_run& run, int64_t nodes,
               const std::vector<directed_edge>& arcs, const weight_of& weight,
               std::vector<std::string> facts) {
  run_graph result{std::nullopt, std::move(facts),
                   edge_table(run, arcs, weight)};
  auto servers = nodes - run.nodes;
  auto title = servers > 0
                 ? fmt::format("{} workers, {} parameter server{}", run.nodes,
                               servers, servers == 1 ? "" : "s")
                 : fmt::format("{} of {} nodes", run.topology, nodes);
  if (static_cast<size_t>(nodes) > graph_figure::nodes_max
      || arcs.size() > 2 * graph_figure::edges_max) {
    result.facts.push_back("too many nodes or edges to plot");
    return result;
  }
  result.diagram = draw(run, nodes, arcs, weight);
  result.diagram->title = "Graph: " + title;
  return result;
}

std::vector<std::string> mixing_properties(const run_plan& plan) {
  auto [low, high] = degrees_of(plan.topology);
  std::vector<std::string> result{fmt::format(
    "{} {}, degree {} to {}", plan.topology.edges(),
    plan.topology.directed ? "directed edges" : "edges", low, high)};
  const auto& facts = plan.mixing_properties;
  result.push_back(fmt::format(
    "{}{} weights, {}", plan.content.lazy ? "lazy " : "", plan.content.mixing,
    facts.not_doubly_stochastic.empty()
      ? "doubly stochastic"
      : "not doubly stochastic: " + facts.not_doubly_stochastic));
  if (facts.spectral_gap)
    result.push_back(fmt::format("spectral gap {:.4g}", *facts.spectral_gap));
  return result;
}

} // namespace

run_graph graph_of(const run_plan& plan, const finished_run& run) {
  std::vector<directed_edge> arcs;
  for (size_t i = 0; i < plan.topology.out.size(); ++i)
    for (auto to : plan.topology.out[i])
      arcs.emplace_back(static_cast<int64_t>(i), to);
  const auto& e = *plan.environment;
  auto uses_mixing
    = e.servers.empty()
      && plan.content.protocol.factory()->uses(e.communication).mixing;
  weight_of weight = [&](const directed_edge& x) -> std::optional<double> {
    if (!uses_mixing)
      return std::nullopt;
    return weight_between(plan.mixing, static_cast<size_t>(x.second),
                          static_cast<size_t>(x.first));
  };
  std::vector<std::string> facts;
  if (uses_mixing)
    facts = mixing_properties(plan);
  else if (e.servers.empty())
    facts = {fmt::format("{} edges; {} does not use mixing weights",
                         plan.topology.edges(), run.protocol)};
  if (auto x = common_weight(arcs, weight))
    facts.push_back(fmt::format("every edge has weight {:.4g}", *x));
  return make(run, plan.topology.nodes(), arcs, weight, std::move(facts));
}

run_graph graph_of(const recording_file& file, const finished_run& run) {
  std::vector<directed_edge> arcs;
  auto nodes = static_cast<int64_t>(file.nodes().size());
  for (const auto& x : file.nodes())
    for (auto to : x.neighbors)
      if (x.id >= 0 && x.id < nodes && to >= 0 && to < nodes)
        arcs.emplace_back(x.id, to);
  return make(run, nodes, arcs,
              [](const directed_edge&) { return std::nullopt; },
              {"mixing weights are unknown: the scenario could not be loaded"});
}

run_graph graph_of(const finished_run& run) {
  std::set<directed_edge> known;
  int64_t nodes = run.nodes;
  for (const auto& x : run.edges)
    if (x.from >= 0 && x.to >= 0) {
      known.insert({x.from, x.to});
      nodes = std::max({nodes, int64_t{x.from} + 1, int64_t{x.to} + 1});
    }
  return make(run, nodes, {known.begin(), known.end()},
              [](const directed_edge&) { return std::nullopt; },
              {"mixing weights are unknown: the scenario could not be loaded"});
}

} // namespace caps
