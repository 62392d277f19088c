// The planning steps that configure single nodes: the servers' slices, the
// links, and finally each node's `node_config`.

#include "runtime/engine/planning/node_plan.hpp"

#include "actors/membership/view_graph.hpp"
#include "actors/node/privacy_config.hpp"
#include "models/tensor/parameter_slices.hpp"
#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/engine/planning/task_device.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace caps {

namespace {

/// Whether the servers' slices must end at tensor boundaries.
bool slices_whole_tensors(const scenario& scenario, const task_plan& task,
                          const source_map& locations) {
  const auto& protocol = *scenario.protocol.factory();
  if (task.optimizers.outer
      || (task.optimizers.inner && !protocol.servers().workers_update))
    return true;
  auto rule = locations.locate("optimizer", [&] {
    return scenario.optimizer.factory()->make(task.describe_model().layout,
                                              at::kFloat);
  });
  return rule->needs_whole_tensors() || locations.locate("protocol", [&] {
    return protocol.needs_whole_tensors();
  });
}

/// Validates a link model and loads its trace, a file of latencies.
link_model make_link(link_model link, const std::string& key,
                     const source_map& locations) {
  locations.locate(key, [&] { link.check(); });
  locations.locate(key + ".trace", [&] { link.read_trace(); });
  return link;
}

/// Applies the [[edge]] entries to the planned links.
void override_links(const scenario& scenario, const graph& topology,
                    const source_map& locations, link_plan& links) {
  std::map<std::pair<int64_t, int64_t>, size_t> entry_of_edge;
  for (size_t i = 0; i < scenario.link_overrides.size(); ++i) {
    const auto& edge = scenario.link_overrides[i];
    auto key = fmt::format("edge[{}]", i);
    if (topology.directed && locations.is_set(key + ".reverse"))
      locations.fail_at(
        key + ".reverse",
        fmt::format("the graph is directed, so the [[edge]] from node {0} to "
                    "node {1} does not apply in reverse; first set "
                    "edge.{0}-{1}.bidirectional=false",
                    edge.from, edge.to));
    auto link = make_link(edge.link, key, locations);
    auto set = [&](int64_t from, int64_t to) {
      if (from >= topology.nodes() || to >= topology.nodes()
          || !std::ranges::binary_search(
            topology.out[static_cast<size_t>(from)], to))
        locations.fail_at(
          key, fmt::format("edge: node {} does not send to node {}", from, to));
      if (auto [known, is_new] = entry_of_edge.emplace(std::pair{from, to}, i);
          !is_new)
        throw_duplicate_entry(
          "edge", fmt::format("the edge from node {} to node {}", from, to),
          known->second, i, locations);
      links.of_node[static_cast<size_t>(from)][static_cast<node_id>(to)] = link;
    };
    set(edge.from, edge.to);
    if (edge.bidirectional && !topology.directed && edge.from != edge.to)
      set(edge.to, edge.from);
  }
}

/// Staggers the start offsets of edges that share a trace.
void stagger_link_traces(link_plan& links) {
  const auto& common = links.common;
  if (!common.trace_latencies)
    return;
  std::vector<link_model*> sharing;
  for (auto& outgoing : links.of_node)
    for (auto& [to, link] : outgoing)
      if (link.trace == common.trace)
        sharing.push_back(&link);
  for (size_t i = 0; i < sharing.size(); ++i)
    sharing[i]->trace_start
      = i * common.trace_latencies->size() / sharing.size();
}

/// Returns the duties of a node that is not a server, in a run with servers.
node_duties worker_duties(const scenario& scenario, const result_models& scored,
                          const server_requirements& needs, node_id id) {
  auto workers = scenario.nodes;
  auto idles = needs.rounds.has_value();
  auto is_result = scored.includes(id);
  return {.has_data = id < workers, // the others aggregate a site
          .applies_optimizer = needs.workers_update,
          .reports_model = false,
          .reports_own_model = is_result,
          .reports_every_round = is_result && idles
                                 && (scenario.stopping.is_enabled()
                                     || scenario.checkpoint_every.count > 0),
          .idles = idles,
          .has_personal_model
          = is_result && idles && needs.rounds->personal_models,
          .budget_workers = needs.shared_steps && !idles ? workers : 1};
}

/// If the run has servers, gives all nodes their roles and duties.
void assign_roles(const scenario& scenario, const result_models& scored,
                  const training_config& training,
                  std::vector<node_config>& nodes) {
  if (training.servers.empty())
    return;
  auto needs = scenario.protocol.factory()->servers();
  for (auto& node : nodes) {
    node.role = node_role::worker;
    node.duties = worker_duties(scenario, scored, needs, node.id);
  }
  for (const auto& server : training.servers) {
    auto& node = nodes[static_cast<size_t>(server.server)];
    node.role = node_role::parameter_server;
    node.part = server.part;
    node.duties
      = {.has_data = false, .applies_optimizer = !needs.workers_update};
    node.updates_per_step = updates_per_step(scenario);
  }
}

/// Removes the edges of nodes that join later.
void exclude_late_joiners(const membership_rules& rules,
                          std::vector<node_config>& nodes) {
  if (rules.absent.empty())
    return;
  std::set<node_id> live_nodes;
  for (const auto& config : nodes)
    if (!rules.absent.contains(config.id))
      live_nodes.insert(config.id);
  auto edges = edges_among(rules.graph, live_nodes,
                           [](node_id, node_id) { return false; });
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto& own = nodes[i];
    own.absent = rules.absent.contains(own.id);
    own.in_neighbors.clear();
    for (const auto& sender : edges[i].in)
      own.in_neighbors.push_back({sender.id, sender.weight});
    own.out_neighbors = edges[i].out;
    own.self_weight = edges[i].self_weight;
  }
}

/// Applies the devices of the [[node]] entries.
void override_devices(const scenario& scenario, const source_map& locations,
                      std::vector<node_config>& nodes) {
  const auto& overrides = scenario.node_overrides;
  for (size_t i = 0; i < overrides.size(); ++i) {
    if (overrides[i].device.empty())
      continue;
    nodes[static_cast<size_t>(overrides[i].id)].device = plan_device(
      fmt::format("node[{}].device", i), overrides[i].device, locations);
  }
}

} // namespace

server_plan plan_servers(const scenario& scenario, const task_plan& task,
                         const source_map& locations) {
  auto servers = scenario.protocol.factory()->servers().servers;
  if (servers == 0)
    return {};
  server_plan result;
  result.whole_tensors = slices_whole_tensors(scenario, task, locations);
  auto offsets = locations.locate("protocol.servers", [&] {
    if (task.model == nullptr)
      return std::vector<int64_t>(static_cast<size_t>(servers) + 1, 0);
    return slice_boundaries(task.layout(), servers, result.whole_tensors);
  });
  auto id = static_cast<node_id>(scenario.nodes);
  for (size_t i = 0; i + 1 < offsets.size(); ++i)
    result.slices.push_back({id++, {offsets[i], offsets[i + 1] - offsets[i]}});
  return result;
}

int64_t updates_per_step(const scenario& scenario) {
  auto needs = scenario.protocol.factory()->servers();
  return needs.servers > 0 && needs.update_per_gradient ? scenario.nodes : 1;
}

bool has_on_demand_clients(const training_config& training) {
  // Even a client that is never sampled takes part in membership views. It also
  // reports its privacy account, unless the server adds the noise.
  auto rounds = training.protocol->servers().rounds;
  return rounds && rounds->on_demand_clients && !training.is_elastic
         && (!training.privacy
             || training.privacy->mode == privacy_mode::server);
}

bool link_plan::is_lossy() const {
  return std::ranges::any_of(of_node, [](const auto& outgoing) {
    return std::ranges::any_of(
      outgoing, [](const auto& link) { return link.second.drop > 0; });
  });
}

link_plan plan_links(const scenario& scenario, const graph& topology,
                     const source_map& locations) {
  link_plan result{make_link(scenario.link, "link", locations), {}};
  result.of_node.resize(topology.out.size());
  // An ideal link needs no delay injector, and so no entry.
  if (!result.common.ideal())
    for (size_t from = 0; from < topology.out.size(); ++from)
      for (auto to : topology.out[from])
        result.of_node[from][static_cast<node_id>(to)] = result.common;
  override_links(scenario, topology, locations, result);
  stagger_link_traces(result);
  return result;
}

std::vector<node_config>
make_nodes(const scenario& scenario, const data_plan& samples,
           const graph& topology, const mixing_matrix& mixing,
           const link_plan& links, const membership_plan& membership,
           const result_models& scored, const training_config& training,
           const std::vector<compute_model>& compute,
           const source_map& locations) {
  std::vector<node_config> result(static_cast<size_t>(topology.nodes()));
  for (size_t i = 0; i < result.size(); ++i) {
    auto& node = result[i];
    node.id = static_cast<node_id>(i);
    for (size_t k = 0; k < mixing.graph[i].size(); ++k)
      node.in_neighbors.push_back(
        {static_cast<node_id>(mixing.graph[i][k]), mixing.neighbors[i][k]});
    for (auto to : topology.out[i])
      node.out_neighbors.push_back(static_cast<node_id>(to));
    node.self_weight = mixing.self[i];
    node.links = links.of_node[i];
    node.new_link = links.common;
    node.compute = compute[i];
    node.device = training.options.device();
    if (i < samples.node_shards.size()) // not a server or a site
      node.shard = samples.node_shards[i];
  }
  assign_roles(scenario, scored, training, result);
  if (samples.model == nullptr)
    for (auto& node : result)
      node.duties.reports_model = node.duties.applies_optimizer = false;
  override_devices(scenario, locations, result);
  for (const auto& [id, time] : membership.crashes)
    result[static_cast<size_t>(id)].crash_at = time;
  for (const auto& [id, attacks] : membership.attacks)
    result[static_cast<size_t>(id)].attacks = attacks;
  // Under elastic membership, the nodes start with the edges of the first view.
  if (membership.rules != nullptr)
    exclude_late_joiners(*membership.rules, result);
  return result;
}

} // namespace caps
