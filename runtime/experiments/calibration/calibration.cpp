// Finds the step times and network settings with which the simulator best
// reproduces a recorded run, for `caps_runtime calibrate`. A rate is fitted as
// its inverse, in seconds per byte, so 0 means unlimited.

#include "runtime/experiments/calibration/calibration.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/network_plan.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/scenario/node_count.hpp"
#include "runtime/scenario/overrides.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <map>
#include <ranges>

namespace caps {

namespace {

std::chrono::nanoseconds rounded_time(const network_parameter& parameter) {
  return std::chrono::microseconds{std::llround(parameter.value * 1e6)};
}

/// Returns a host for each process that held several nodes.
std::vector<host_options> hosts_of_processes(recording_file& file) {
  std::vector<host_options> result;
  try {
    for (const auto& nodes :
         nlohmann::json::parse(file.meta("placement").value_or("[]")))
      if (nodes.size() > 1)
        nodes.get_to(result.emplace_back().nodes);
  } catch (const nlohmann::json::exception&) {
    throw data_error(fmt::format("{}: invalid placement in the meta table",
                                 file.path().string()));
  }
  return result;
}

/// Whether the recorded run had a simulated network. If so, the fit uses that
/// network's hosts. Otherwise each process of the run counts as a host.
bool was_simulated(const scenario& run,
                   const std::vector<std::string>& settings) {
  const auto& network = run.network;
  auto devices = run.devices.read(run.nodes);
  auto assigned = assigned_values(settings);
  auto recorded = [&](const char* key, bool is_set) {
    return is_set && !assigned.contains(key);
  };
  return !network.hosts.empty() || !network.matrix.empty()
         || !devices.uplink.empty() || !devices.downlink.empty()
         || recorded("network.uplink", network.uplink != "unlimited")
         || recorded("network.downlink", network.downlink != "unlimited")
         || recorded("network.latency", network.latency.count() > 0);
}

/// Returns the starting point of the fit. A value that the user gave, directly
/// or through a host profile or latency matrix, is fixed. The others start at
/// 0.
std::vector<network_parameter>
initial_parameters(const network_options& network,
                   const std::vector<std::string>& settings) {
  using seconds = std::chrono::duration<double>;
  std::vector<network_parameter> result{
    {network_key::uplink, 1 / parse_bandwidth(network.uplink)},
    {network_key::downlink, 1 / parse_bandwidth(network.downlink)},
    {network_key::latency, seconds{network.latency}.count()},
    {network_key::message_overhead,
     seconds{network.costs.message_overhead}.count()},
    {network_key::sync_overhead, seconds{network.costs.sync_overhead}.count()},
    {network_key::host_rate, 1 / parse_bandwidth(network.costs.rate)}};
  auto assigned = assigned_values(settings);
  for (auto& parameter : result)
    if (assigned.contains(fmt::format("network.{}", name_of(parameter.key)))
        || (parameter.key >= network_key::message_overhead
            && assigned.contains("network.host_profile"))
        || (parameter.key == network_key::latency && !network.matrix.empty()))
      parameter.status = fit_status::given;
    else
      parameter.value = 0;
  return result;
}

void set_compute(scenario& run, const compute_fit& fit) {
  run.compute = fit.shared;
  // The fit replaces the recorded speeds of single nodes, so their tables are
  // kept only if they select another device.
  auto& nodes = run.node_overrides;
  std::erase_if(nodes, [&](const node_override& node) {
    return node.device.empty() || node.device == run.device;
  });
  for (auto& node : nodes)
    node.compute = fit.shared;
  for (const auto& [id, compute] : fit.nodes)
    if (auto found = std::ranges::find(nodes, id, &node_override::id);
        found != nodes.end())
      found->compute = compute;
    else
      nodes.push_back({id, {}, compute});
}

/// Returns the [[host]] table of a host, which is added if necessary.
host_options& table_of(network_options& options,
                       const network_description& network, size_t host) {
  auto node = std::ranges::find(network.host_of_node, host)
              - network.host_of_node.begin();
  for (auto& listed : options.hosts)
    if (std::ranges::contains(listed.nodes, node))
      return listed;
  return options.hosts.emplace_back(
    host_options{{}, {node}, {}, {options.uplink, options.downlink}});
}

void set_network(network_options& options, const network_description& network,
                 const network_fit& fit) {
  for (const auto& parameter : fit.parameters) {
    auto set_capacity = [&](auto& link) {
      (parameter.key == network_key::uplink ? link.uplink : link.downlink)
        = value_text(parameter);
    };
    if (parameter.key == network_key::latency) {
      options.latency = rounded_time(parameter);
    } else if (parameter.key == network_key::message_overhead) {
      options.costs.message_overhead = rounded_time(parameter);
    } else if (parameter.key == network_key::sync_overhead) {
      options.costs.sync_overhead = rounded_time(parameter);
    } else if (parameter.key == network_key::host_rate) {
      if (parameter.status != fit_status::given)
        options.costs.rate = value_text(parameter);
    } else if (parameter.host) {
      set_capacity(table_of(options, network, *parameter.host).link);
    } else {
      set_capacity(options);
      for (auto& host : options.hosts)
        set_capacity(host.link);
    }
  }
}

/// Whether some training node sent only messages of a single packet. The fit
/// recognizes a synchronization by a larger message, so it sees none there.
bool may_miss_synchronizations(const scenario& run,
                               const recorded_traffic& traffic) {
  std::map<node_id, bool> synchronizes;
  for (const auto& message : traffic.messages)
    if (const auto& request = message.request; request.from < run.nodes)
      synchronizes[request.from] |= request.round != no_round;
  return std::ranges::contains(synchronizes | std::views::values, false);
}

/// Returns the reasons to doubt this fit, as sentences for the user.
std::vector<std::string> notes_on(recording_file& file, const scenario& run,
                                  const recorded_traffic& traffic,
                                  const network_fit& fit) {
  std::vector<std::string> result;
  auto processes = file.meta("processes");
  if (file.meta("clock") == "real" && !processes)
    result.emplace_back("The run used one process, so no message crossed a "
                        "real network; record it with --hosts.");
  if (processes && !file.meta("placement")
      && *processes != std::to_string(file.nodes().size()))
    result.emplace_back("The recording does not say which nodes shared a "
                        "process, so each node counts as a host.");
  if (file.meta("changes"))
    result.emplace_back("The run changed its settings midway, but the fit "
                        "assumes the original ones.");
  if (!traffic.has_aligned_clocks())
    result.push_back(fmt::format(
      "The hosts' clocks may differ by {:.1f} ms, which moves delay from one "
      "direction to the other. Round trips are right, but pass the values that "
      "you know with --set.",
      static_cast<double>(traffic.clock_uncertainty.count()) / 1e6));
  if (fit.is_confounded)
    result.emplace_back(
      "All timed messages have about the same size, so latency and capacity "
      "can stand in for each other. Pass half the ping time with --set "
      "network.latency=T.");
  if (may_miss_synchronizations(run, traffic))
    result.emplace_back(
      "The fit charges sync_overhead only to messages of several packets, and "
      "some nodes sent none; record a larger model to measure it.");
  if (!fit.error)
    result.emplace_back(traffic.messages.empty()
                          ? "No message was sent between hosts."
                          : "The run is too short to time a message.");
  else if (*fit.error > 0.15 && run.network.packet_loss == 0)
    result.emplace_back("The model fits poorly. If the network loses packets, "
                        "pass --set network.packet_loss=P.");
  return result;
}

} // namespace

calibration calibrate(recording_file& file, loaded_scenario run,
                      const std::vector<std::string>& settings, bool pooled) {
  // With `pooled`, no node or host gets values of its own.
  calibration result{std::move(run.scenario)};
  auto& calibrated = result.scenario;
  auto nodes = count_all_nodes(calibrated);
  check_node_count(file, calibrated);
  // Step times can be read directly from the recording.
  auto measured = measure_run(file);
  result.throughput = measured.throughput;
  result.compute
    = fit_compute(measured, calibrated.accumulation_steps, !pooled);
  // Network values cannot, because concurrent messages share links. Search for
  // the values with which the network model reproduces the recorded delays.
  auto has_own_hosts = !calibrated.network.hosts.empty();
  if (!was_simulated(calibrated, settings))
    calibrated.network.hosts = hosts_of_processes(file);
  calibrated.devices = {}; // the fitted values include its effect
  auto topology = plan_network(calibrated, nodes, run.locations);
  const auto& network = topology->description();
  auto traffic = read_traffic(file, calibrated, *topology);
  result.network = fit_network(traffic, network,
                               initial_parameters(calibrated.network, settings),
                               !pooled, static_cast<uint64_t>(calibrated.seed));
  result.hosts = network.hosts;
  result.messages = static_cast<size_t>(
    std::ranges::count_if(traffic.messages, &recorded_message::is_scored));
  result.notes = notes_on(file, calibrated, traffic, result.network);
  // Turn the recorded scenario into a simulation with the fitted values.
  calibrated.name += "-calibrated";
  calibrated.clock = "virtual";
  if (pooled && !has_own_hosts)
    calibrated.network.hosts.clear();
  set_compute(calibrated, result.compute);
  set_network(calibrated.network, network, result.network);
  if (!calibrated.network.hosts.empty() && !has_own_hosts)
    result.notes.emplace_back(
      "The scenario lists the nodes of some hosts. To change the node count or "
      "to remove a server, calibrate with --pooled.");
  return result;
}

std::string_view name_of(network_key key) {
  constexpr std::string_view names[]{"uplink",        "downlink",
                                     "latency",       "message_overhead",
                                     "sync_overhead", "host_rate"};
  return names[static_cast<size_t>(key)];
}

std::string value_text(const network_parameter& parameter) {
  if (!parameter.is_rate())
    return to_text(rounded_time(parameter));
  return bandwidth_text(parameter.value > 0 ? 1 / parameter.value : unlimited);
}

} // namespace caps
