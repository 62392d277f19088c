// The hypothetical improvements, such as faster links, whose time savings a
// report measures. Each is a copy of the scenario with one class of resources
// improved, which `find_speedups` then simulates. `network.matrix` is a file of
// latencies and bandwidths between places, and a host profile gives the hosts'
// own costs of communication.

#include "runtime/reporting/timing/improvements.hpp"

#include "actors/network/network_topology.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

namespace caps {

namespace {

void for_each_compute(scenario& setup, auto change) {
  change(setup.compute);
  for (auto& own : setup.node_overrides)
    change(own.compute);
}

void for_each_edge(scenario& setup, auto change) {
  change(setup.link);
  for (auto& own : setup.link_overrides)
    change(own.link);
}

/// Visits [network] and the link of each [[host]], which have the same keys.
void for_each_host(scenario& setup, auto change) {
  change(setup.network);
  for (auto& own : setup.network.hosts)
    change(own.link);
}

void for_each_access_link(scenario& setup, auto change) {
  for_each_host(setup, change);
  for (auto& own : setup.network.sites)
    change(own.link);
}

void double_rate(std::string& text) {
  text = bandwidth_text(2 * parse_bandwidth(text));
}

void double_compute(scenario& setup) {
  for_each_compute(setup, [](compute_model& node) {
    node.slowdown /= 2;
    node.delay /= 2;
    node.delay_std /= 2;
  });
}

void remove_variation(scenario& setup) {
  for_each_compute(setup, [](compute_model& node) {
    node.step_time_std = node.delay_std = {};
  });
}

void double_uplinks(scenario& setup) {
  for_each_host(setup, [](auto& link) { double_rate(link.uplink); });
  setup.devices.uplink_scale *= 2;
}

void double_downlinks(scenario& setup) {
  for_each_host(setup, [](auto& link) { double_rate(link.downlink); });
  setup.devices.downlink_scale *= 2;
}

void double_site_links(scenario& setup) {
  for (auto& site : setup.network.sites) {
    double_rate(site.link.uplink);
    double_rate(site.link.downlink);
  }
}

void double_pair_links(scenario& setup) {
  for_each_edge(setup, [](link_model& link) { link.bandwidth *= 2; });
  if (!setup.network.matrix.empty())
    setup.network.matrix_bandwidth_scale *= 2;
}

constexpr std::pair<const char*, void (*)(scenario&)> bandwidth_classes[]{
  {"twice the uplinks", double_uplinks},
  {"twice the downlinks", double_downlinks},
  {"twice the site links", double_site_links},
  {"twice the bandwidth between pairs", double_pair_links}};

void double_all_links(scenario& setup) {
  for (auto [name, change] : bandwidth_classes)
    change(setup);
}

void halve_latency(scenario& setup) {
  for_each_access_link(setup, [](auto& link) { link.latency /= 2; });
  for_each_edge(setup, [](link_model& link) {
    link.latency /= 2;
    link.jitter /= 2;
    link.reorder_delay /= 2;
  });
  if (!setup.network.matrix.empty())
    setup.network.matrix_latency_scale /= 2;
}

void remove_loss(scenario& setup) {
  for_each_access_link(setup, [](auto& link) { link.packet_loss = 0; });
  for_each_edge(setup, [](link_model& link) { link.drop = 0; });
}

void add_connections(scenario& setup) {
  setup.network.connections
    = std::min<int64_t>(16 * setup.network.connections, 1024);
}

/// Whether one TCP connection may be unable to fill `link`, so that more
/// connections could help.
bool limits_a_connection(const link_properties& link) {
  return link.latency.count() > 0 || link.packet_loss > 0
         || link.connection_rate != unlimited;
}

double mean_step_seconds(const run_plan& plan, int64_t node) {
  const auto& compute = plan.nodes[static_cast<size_t>(node)].compute;
  auto step = to_seconds(compute.step_time)
              * static_cast<double>(plan.scenario.accumulation_steps);
  if (const auto& trace = compute.trace_times)
    step = to_seconds(std::reduce(trace->begin(), trace->end()))
           / static_cast<double>(trace->size());
  return step * compute.slowdown + to_seconds(compute.delay);
}

/// The median node by step time, and the slower ones, the slowest first.
struct stragglers {
  int64_t median = 0;
  std::vector<int64_t> nodes;

  explicit stragglers(const run_plan& plan)
    : nodes(static_cast<size_t>(plan.scenario.nodes)) {
    std::iota(nodes.begin(), nodes.end(), 0);
    std::vector<double> times;
    for (auto node : nodes)
      times.push_back(mean_step_seconds(plan, node));
    auto time_of
      = [&](int64_t node) { return times[static_cast<size_t>(node)]; };
    std::ranges::stable_sort(nodes, std::greater{}, time_of);
    median = nodes[nodes.size() / 2];
    std::erase_if(
      nodes, [&](int64_t node) { return time_of(node) <= time_of(median); });
  }

  std::string name() const {
    auto others
      = nodes.size() > 1 ? fmt::format(" and {} more", nodes.size() - 1) : "";
    return fmt::format("node {}{} as fast as the median", nodes.front(),
                       others);
  }

  /// Gives the slower nodes the compute settings of the median node.
  void operator()(scenario& setup) const {
    auto& all = setup.node_overrides;
    auto entry_of = [&](int64_t node) {
      return std::ranges::find(all, node, &node_override::id);
    };
    auto compute = entry_of(median) != all.end() ? entry_of(median)->compute
                                                 : setup.compute;
    for (auto node : nodes)
      if (auto own = entry_of(node); own != all.end())
        own->compute = compute;
      else
        all.push_back({node, {}, compute});
  }
};

} // namespace

std::vector<improvement> improvements_of(const run_plan& plan) {
  std::vector<improvement> result;
  auto has_matrix_bandwidth = std::ranges::any_of(
    plan.training.network->description().paths,
    [](const link_properties& x) { return x.capacity != unlimited; });
  auto devices = plan.scenario.devices.read(plan.scenario.nodes);
  auto add = [&](std::string name, const auto& change,
                 std::vector<std::string> parts = {}) {
    auto changed = plan.scenario;
    change(changed);
    // Scaling bandwidths that a file lacks has no effect, so keep those keys
    // out of the suggested settings.
    if (devices.uplink.empty())
      changed.devices.uplink_scale = 1;
    if (devices.downlink.empty())
      changed.devices.downlink_scale = 1;
    if (!has_matrix_bandwidth)
      changed.network.matrix_bandwidth_scale
        = plan.scenario.network.matrix_bandwidth_scale;
    auto settings = settings_between(to_toml(plan.scenario), to_toml(changed));
    // Skip a change that has no effect, or the same effect as an earlier one.
    if (!settings.empty()
        && !std::ranges::contains(result, settings, &improvement::settings))
      result.push_back({std::move(name), std::move(changed),
                        std::move(settings), std::move(parts)});
  };
  // No short setting can change the speeds of single rows in a device table.
  if (stragglers slowest{plan}; !slowest.nodes.empty() && devices.speed.empty())
    add(slowest.name(), slowest);
  add("compute twice as fast", double_compute);
  add("constant step times", remove_variation);
  std::vector<std::string> bandwidths;
  for (auto [name, change] : bandwidth_classes)
    add(bandwidths.emplace_back(name), change);
  add("twice all bandwidths", double_all_links, bandwidths);
  add("half the latency", halve_latency);
  if (std::ranges::any_of(plan.training.network->links(), limits_a_connection))
    add("more TCP connections, each with its own window", add_connections);
  add("no packet or message loss", remove_loss);
  if (plan.facts.outline.host_profile != "ideal") {
    // Selecting a profile also resets the keys that depart from it.
    result.push_back(
      {"no host costs", plan.scenario, {"network.host_profile=ideal"}});
    result.back().changed.network.costs = {};
  }
  return result;
}

} // namespace caps
