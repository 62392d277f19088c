// Rebuilds the network of a recorded run from its scenario, so that the time
// breakdown knows the latency and links of each message. A fork may change the
// network, so each object holds the settings that apply after the event
// `after`. An edge with a `link.bandwidth` counts as one more link, numbered
// after those of the topology.

#include "runtime/recording/format/timeline/recorded_network.hpp"

#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/engine/planning/network_plan.hpp"
#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/engine/planning/scenario_change.hpp"
#include "runtime/scenario/table_reader.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <numeric>
#include <sstream>
#include <string_view>

namespace caps {

namespace {

/// Includes [nodes], whose count the device table needs.
constexpr std::array<std::string_view, 7> network_tables{
  "devices", "edge", "host", "link", "network", "nodes", "site"};

bool is_network_table(std::string_view name) {
  return std::ranges::contains(network_tables, name);
}

/// Returns the recorded scenario's network tables as TOML. Without the other
/// tables, it can be parsed without the run's plugins, code or data.
std::string network_scenario(recording_file& file) {
  auto all = parse_toml(file.meta("scenario").value_or(""), "scenario");
  for (auto i = all.begin(); i != all.end();)
    i = is_network_table(i->first.str()) ? std::next(i) : all.erase(i);
  std::ostringstream result;
  result << all;
  return result.str();
}

bool has_undirected_graph(const recording_file& file) {
  return std::ranges::all_of(file.nodes(), [&](const recorded_node& node) {
    return std::ranges::all_of(node.neighbors, [&](int64_t other) {
      return std::ranges::binary_search(file.node(other).neighbors, node.id);
    });
  });
}

/// Sets the latency of an edge with a trace (a file of measured latencies) to
/// their mean.
link_model with_mean_latency(link_model link) {
  link.check();
  link.read_trace();
  if (const auto& all = link.trace_latencies)
    link.latency = std::reduce(all->begin(), all->end()) / std::ssize(*all);
  return link;
}

} // namespace

recorded_network::recorded_network(const loaded_scenario& settings,
                                   const recording_file& file, int64_t after)
  : after_(after),
    topology_(plan_network(settings.scenario, std::ssize(file.nodes()),
                           settings.locations)),
    default_model_(with_mean_latency(settings.scenario.link)) {
  for (const auto& node : file.nodes())
    successors_.push_back(static_cast<node_id>(
      node.neighbors.empty() ? node.id : node.neighbors.front()));
  const auto& overrides = settings.scenario.link_overrides;
  auto is_undirected = !overrides.empty() && has_undirected_graph(file);
  for (const auto& entry : overrides) {
    auto from = static_cast<node_id>(entry.from);
    auto to = static_cast<node_id>(entry.to);
    const auto& model = models_[{from, to}] = with_mean_latency(entry.link);
    if (entry.bidirectional && is_undirected)
      models_[{to, from}] = model;
  }
}

const edge_route& recorded_network::route(node_id from, node_id to) {
  auto [entry, is_new] = routes_.try_emplace(static_cast<uint64_t>(from) << 32
                                             | static_cast<uint64_t>(to));
  if (is_new)
    entry->second = make_route({from, to});
  return entry->second;
}

int64_t recorded_network::allreduce_latency(node_id to) {
  auto next
    = [&](node_id id) { return successors_.at(static_cast<size_t>(id)); };
  auto latency_from = [&](node_id id) { return route(id, next(id)).latency; };
  if (!lap_latency_) {
    lap_latency_ = 0;
    for (node_id id = 0; id < nodes(); ++id)
      *lap_latency_ += latency_from(id);
  }
  // Its 2 (n - 1) hops are two laps without their first two edges.
  return 2 * *lap_latency_ - latency_from(to) - latency_from(next(to));
}

std::string recorded_network::link_name(link_id link) const {
  if (link < topology_->links().size())
    return topology_->link_name(link);
  auto [from, to] = limited_edges_[link - topology_->links().size()];
  return fmt::format("edge from node {} to node {}", from, to);
}

double recorded_network::capacity(link_id link) const {
  const auto& links = topology_->links();
  return link < links.size()
           ? links[link].capacity
           : model_of(limited_edges_[link - links.size()]).bandwidth;
}

const link_model& recorded_network::model_of(const edge& ends) const {
  auto own = models_.find(ends);
  return own != models_.end() ? own->second : default_model_;
}

edge_route recorded_network::make_route(const edge& ends) {
  const auto& model = model_of(ends);
  auto from = topology_->host_of(ends.first);
  auto to = topology_->host_of(ends.second);
  auto forward = topology_->route(from, to);
  edge_route result{.latency = (forward.total.latency + model.latency).count(),
                    .has_jitter = model.jitter.count() > 0 || model.reorder > 0
                                  || !model.trace.empty(),
                    .duplicates = model.duplicate > 0,
                    .uses_network = !topology_->is_ideal() && from != to,
                    .packet_loss = forward.total.packet_loss,
                    .links = std::move(forward.links),
                    .reverse_links = topology_->route(to, from).links};
  if (model.bandwidth > 0) {
    result.links.push_back(topology_->links().size() + limited_edges_.size());
    limited_edges_.push_back(ends);
  }
  if (result.uses_network && topology_->is_shared(to))
    result.shared_host = static_cast<int64_t>(to);
  return result;
}

std::vector<recorded_network> read_networks(recording_file& file) {
  auto text = network_scenario(file);
  auto registry = built_in_components();
  std::vector<std::string> settings;
  std::vector<recorded_network> result;
  auto add = [&](int64_t after) {
    result.emplace_back(
      parse_recorded_scenario(text, "scenario", settings, registry), file,
      after);
  };
  add(0);
  for (const auto& change :
       parse_changes(file.meta("changes").value_or("[]"))) {
    auto before = settings.size();
    for (const auto& setting : change.settings)
      if (std::ranges::all_of(tables_of_setting(setting), is_network_table))
        settings.push_back(setting);
    if (settings.size() > before)
      add(change.after);
  }
  return result;
}

std::optional<online_times> read_availability(recording_file& file) {
  auto roles = file.roles();
  if (roles.training_role != "client"
      || roles.training_nodes > std::ssize(file.nodes()))
    return std::nullopt;
  auto all = parse_toml(file.meta("scenario").value_or(""), "scenario");
  availability_trace trace;
  if (const auto* table = all["availability"].as_table()) {
    source_map unused;
    table_reader reader{*table, "availability", "", unused};
    trace.describe(reader);
  }
  if (trace.file.empty())
    return std::nullopt;
  return trace.read_online_times(roles.training_nodes);
}

} // namespace caps
