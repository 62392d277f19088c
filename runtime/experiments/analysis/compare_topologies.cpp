// Implements `caps_runtime topology`: prints the edge count, degree, spectral
// gap and mixing time of topologies, without training.

#include "runtime/experiments/analysis/compare_topologies.hpp"

#include "models/mixing/fastest_mixing.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/python_command.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/report/run_graph.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/topology/degrees.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

namespace {

/// Target consensus distance, relative to the initial distance.
constexpr double target_consensus_ratio = 0.01;

/// A topology and its mixing speed: one row of the output.
struct examined_graph {
  std::string kind;
  graph edges;
  mixing_matrix weights;
  /// Spectral gap with Metropolis-Hastings weights (uniform in a directed
  /// graph) and with fastest-mixing weights; `nullopt` if unavailable.
  std::optional<double> gap;
  std::optional<double> fastest_gap;
};

/// Returns the number of averaging rounds needed to reach
/// `target_consensus_ratio`.
std::optional<double> rounds_of(const std::optional<double>& gap) {
  if (!gap || *gap <= 0)
    return std::nullopt;
  if (*gap >= 1)
    return 1;
  // Each round multiplies the distance by at most 1 - gap.
  return std::ceil(std::log(target_consensus_ratio) / std::log1p(-*gap));
}

std::optional<double> gap_of(const mixing_matrix& weights) {
  try {
    return spectral_gap(weights);
  } catch (const input_error&) {
    return std::nullopt; // undefined or too expensive to compute
  }
}

/// Builds the graph that a scenario with these settings would use.
graph graph_of(const std::string& kind, const topology_options& options,
               const components& registry) {
  std::vector<std::string> settings{
    fmt::format("nodes.count={}", options.nodes),
    fmt::format("topology.kind=\"{}\"", kind)};
  settings.insert(settings.end(), options.settings.begin(),
                  options.settings.end());
  auto parsed
    = parse_scenario("", "the command line", settings, registry).scenario;
  auto seed = static_cast<uint64_t>(options.seed.value_or(parsed.seed));
  random_stream stream{seed, no_node, "topology"};
  return parsed.topology.factory()->make(parsed.nodes, stream);
}

examined_graph examine(const std::string& kind, graph edges) {
  examined_graph result{kind, std::move(edges), {}, {}, {}};
  auto in = result.edges.in();
  if (!is_connected(result.edges))
    throw input_error(kind + ": the graph is not connected");
  if (result.edges.directed) {
    result.weights = uniform_mixing(std::move(in));
    result.gap = gap_of(result.weights);
    return result;
  }
  result.weights = metropolis_hastings_mixing(in);
  result.gap = gap_of(result.weights);
  if (result.gap && result.edges.edges() <= fastest_mixing_edges_max)
    result.fastest_gap = gap_of(fastest_mixing(std::move(in)));
  return result;
}

json_object json_of(const examined_graph& examined) {
  auto [low, high] = degrees_of(examined.edges);
  return {{"kind", examined.kind},
          {"directed", examined.edges.directed},
          {"edges", examined.edges.edges()},
          {"degree_min", low},
          {"degree_max", high},
          {"spectral_gap", json_number(examined.gap)},
          {"rounds", json_number(rounds_of(examined.gap))},
          {"fastest_spectral_gap", json_number(examined.fastest_gap)},
          {"fastest_rounds", json_number(rounds_of(examined.fastest_gap))}};
}

std::string shown(const std::optional<double>& value, int digits) {
  return value ? fmt::format("{:.{}f}", *value, digits) : "-";
}

void print_row(const examined_graph& examined) {
  auto [low, high] = degrees_of(examined.edges);
  auto degree
    = low == high ? std::to_string(low) : fmt::format("{} to {}", low, high);
  print("{:16} {:>8} {:>10} {:>10} {:>8} {:>10} {:>8}\n", examined.kind,
        examined.edges.edges(), degree, shown(examined.gap, 5),
        shown(rounds_of(examined.gap), 0), shown(examined.fastest_gap, 5),
        shown(rounds_of(examined.fastest_gap), 0));
}

/// Returns the input of the Python command `draw-topologies` for one graph.
json_object drawing_of(const examined_graph& examined) {
  auto ends = examined.edges.edges() * (examined.edges.directed ? 1 : 2);
  if (!is_drawable(examined.edges.nodes(), ends))
    throw input_error(
      fmt::format("{}: too many nodes or edges to plot", examined.kind));
  auto edges = json_object::array();
  for (size_t from = 0; from < examined.edges.out.size(); ++from)
    for (auto to : examined.edges.out[from])
      edges.push_back(
        {{"from", from},
         {"to", to},
         {"weight",
          weight_between(examined.weights, static_cast<size_t>(to), from)}});
  return {{"kind", examined.kind},
          {"nodes", examined.edges.nodes()},
          {"edges", edges}};
}

void check_graph_settings(const std::vector<std::string>& settings) {
  reject_settings(settings, {"nodes"}, "use --nodes");
  reject_settings(settings, {"topology.kind"},
                  "pass the topology as an argument");
  reject_settings(settings, {"topology.mixing", "topology.lazy"},
                  "this command compares fixed weightings; use 'check' for "
                  "those of a scenario");
  for (const auto& [key, value] : assigned_values(settings))
    if (key != "seed" && !key.starts_with("topology."))
      throw input_error(
        fmt::format("--set {}: does not affect the graph; remove it", key));
}

/// Returns the requested topologies; by default, all that need no edge list.
std::vector<std::string> kinds_of(const topology_options& options,
                                  const components& registry) {
  auto all = registry.topologies->names();
  for (const auto& kind : options.kinds)
    if (!std::ranges::contains(all, kind))
      throw input_error(fmt::format(
        "unknown topology '{}'; see caps_runtime list topologies", kind));
  if (!options.kinds.empty())
    return options.kinds;
  std::erase(all, "edges");
  return {all.begin(), all.end()};
}

} // namespace

exit_code compare_topologies(const topology_options& options,
                             const components& registry) {
  check_graph_settings(options.settings);
  auto graphs = json_object::array();
  auto drawings = json_object::array();
  if (!options.json)
    print("{:16} {:>8} {:>10} {:>10} {:>8} {:>10} {:>8}\n"
          "{:16} {:>8} {:>10} {:>10} {:>8} {:>10} {:>8}\n",
          "", "", "", "spectral", "rounds", "with the", "fastest", "topology",
          "edges", "degree", "gap", "to 1 %", "weights:", "rounds");
  auto has_named_kinds = !options.kinds.empty();
  for (const auto& kind : kinds_of(options, registry)) {
    std::optional<examined_graph> examined;
    try {
      examined = examine(kind, graph_of(kind, options, registry));
    } catch (const input_error& e) {
      // When listing all topologies, some do not support this node count.
      if (has_named_kinds)
        throw;
      if (!options.json)
        print("{:16} {}\n", kind, e.what());
      continue;
    }
    if (options.json)
      graphs.push_back(json_of(*examined));
    else
      print_row(*examined);
    if (!options.charts.empty())
      drawings.push_back(drawing_of(*examined));
  }
  if (!drawings.empty()) {
    ensure_directory(options.charts);
    run_python_command("draw-topologies", {options.charts.string()},
                       json_line(drawings));
  }
  if (options.json)
    print_json({{"nodes", options.nodes}, {"graphs", graphs}});
  else
    flush_standard_output();
  return exit_code::success;
}

} // namespace caps
