// Builds the plan of a run: everything that is derived from the scenario before
// training starts. Every process of a run builds the same plan.
//
// Planning is a sequence of steps. Each takes the scenario and the results of
// earlier steps, and returns its part of the plan, so the steps cannot run in a
// wrong order. The plan is assembled from these parts, and then checked.

#include "runtime/engine/planning/plan.hpp"

#include "actors/protocols/core/common_results.hpp"
#include "runtime/engine/planning/communication_setup.hpp"
#include "runtime/engine/planning/compute_plan.hpp"
#include "runtime/engine/planning/data_plan.hpp"
#include "runtime/engine/planning/membership_plan.hpp"
#include "runtime/engine/planning/metric_probe.hpp"
#include "runtime/engine/planning/mixing_plan.hpp"
#include "runtime/engine/planning/network_plan.hpp"
#include "runtime/engine/planning/node_plan.hpp"
#include "runtime/engine/planning/optimizer_plan.hpp"
#include "runtime/engine/planning/plan_checks.hpp"
#include "runtime/engine/planning/privacy_plan.hpp"
#include "runtime/engine/planning/result_plan.hpp"
#include "runtime/engine/planning/ring_plan.hpp"
#include "runtime/engine/planning/run_length.hpp"
#include "runtime/engine/planning/target_plan.hpp"
#include "runtime/engine/planning/task_device.hpp"
#include "runtime/engine/planning/training_plan.hpp"
#include "runtime/os/cpu_kernels.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/scenario/protocol_parts.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

/// Throws if portable arithmetic is requested but not active in this process.
void check_arithmetic(const scenario& scenario, const source_map& locations) {
  locations.locate("cpu_kernels", [&] {
    if (scenario.cpu_kernels == "portable"
        && current_cpu_kernels() != portable_cpu_kernels())
      throw input_error(fmt::format(
        "cpu_kernels = \"portable\" requires {}, but this process uses {}",
        portable_cpu_kernels().text(), current_cpu_kernels().text()));
  });
}

} // namespace

run_plan make_plan(loaded_scenario loaded, setup_phase* setup) {
  auto begin = [setup](std::string_view description) {
    if (setup != nullptr)
      setup->begin(description);
  };
  // The plan keeps the scenario with all keys resolved. Only the steps that are
  // given `loaded` resolve keys; the others read it through these references.
  const auto& scenario = loaded.scenario;
  const auto& locations = loaded.locations;
  check_arithmetic(scenario, locations);
  // Asking for its traits builds the compressor, which checks its options.
  locations.locate("protocol.compressor", [&] { parts_of(scenario); });

  // Load the task and divide its samples among the nodes. This comes first, so
  // that more nodes than samples are refused before time is spent on their
  // graph.
  begin(scenario.task.python.empty() ? "loading the data" : "loading the task");
  auto task = plan_task(loaded);
  begin("partitioning the data");
  auto samples = plan_data(scenario, std::move(task), locations);

  // Decide which nodes communicate, when, and with which mixing weights.
  begin("building the topology");
  auto [topology, communication]
    = plan_communication(loaded.scenario, locations);
  reset_replaced_tables(loaded, samples.optimizers);
  begin("computing the mixing matrix");
  auto mixing = plan_mixing(scenario, topology, communication, locations);
  begin("computing the spectral gap");
  auto mixing_properties = analyze_mixing(scenario, mixing);

  // Derive the settings that all nodes share.
  begin("configuring the nodes");
  auto length = plan_length(scenario, samples, locations);
  auto servers = plan_servers(scenario, samples, locations);
  auto target = plan_target(scenario, samples, servers, locations);
  auto links = plan_links(scenario, topology, locations);
  auto optimizers
    = plan_optimizers(scenario, samples, length, communication, locations);
  auto membership = plan_membership(scenario, samples, length, topology,
                                    communication, locations);
  auto exchanges = locations.locate("protocol", [&] {
    return complete_exchanges(communication, scenario, samples, mixing, links,
                              membership);
  });
  auto privacy = plan_privacy(scenario, samples, length, topology, locations);
  auto training
    = make_training(scenario, samples, length, topology, servers, target,
                    optimizers, membership, exchanges, privacy, locations);

  // Configure each node. Measuring its step time needs a batch that the model
  // accepts.
  check_batch_size(scenario, samples, training, locations);
  resolve_step_time(loaded.scenario, samples, training, locations);
  auto compute = plan_compute(scenario, training, locations);
  auto scored = plan_result(scenario, samples, servers.slices);
  training.has_on_demand_clients = has_on_demand_clients(training);
  auto nodes = make_nodes(scenario, samples, topology, mixing, links,
                          membership, scored, training, compute, locations);

  // Describe the run for the reports.
  auto metrics = select_metrics(scenario, samples.directions);
  auto facts = derive_facts(scenario, training);
  // A resolved scenario has every key, including the one that only runs set, so
  // it does not show which keys the user has chosen.
  facts.outline.states_step_time
    = locations.is_set("compute.step_time")
      && !locations.is_set("compute.measured_step_time");
  facts.step_rate
    = estimate_step_rate(scenario, samples, training, nodes, locations);

  run_plan plan{std::move(samples),
                std::move(loaded.scenario),
                std::move(topology),
                std::move(mixing),
                std::move(mixing_properties),
                std::move(training),
                std::move(nodes),
                std::move(membership.rules),
                std::move(facts),
                std::move(scored),
                std::move(metrics)};
  plan.training.communication.condensed_ring = plan_condensed_ring(plan);
  if (plan.scenario.clock == "virtual")
    plan.training.communication.common_results
      = std::make_shared<common_results>();
  follow_task_device(plan, locations);
  plan.findings = check_plan(plan, locations);
  return shortened_for_extrapolation(std::move(plan), locations);
}

run_plan with_speeds_of(run_plan plan, const scenario& changed) {
  const source_map unknown;
  plan.scenario = changed;
  auto& training = plan.training;
  training.network = plan_network(changed, training.nodes, unknown);
  auto links = plan_links(changed, plan.topology, unknown);
  training.communication.loses_messages
    = loses_messages(links, plan.membership.get());
  resolve_step_time(plan.scenario, plan, training, unknown);
  auto compute = plan_compute(plan.scenario, training, unknown);
  for (size_t i = 0; i < plan.nodes.size(); ++i) {
    plan.nodes[i].links = std::move(links.of_node[i]);
    plan.nodes[i].new_link = links.common;
    plan.nodes[i].compute = std::move(compute[i]);
  }
  training.communication.condensed_ring = plan_condensed_ring(plan);
  return plan;
}

node_setting setting_of(const run_plan& plan, const node_config& node,
                        double learning_rate) {
  node_setting result;
  result.id = node.id;
  result.role = node.role;
  for (const auto& sender : node.in_neighbors)
    result.in_neighbors.push_back(sender.id);
  result.out_neighbors = node.out_neighbors;
  result.directed = plan.topology.directed;
  result.shared_init = plan.scenario.shared_init;
  result.communication = &plan.training.communication;
  result.mixing = &plan.mixing;
  result.nodes = plan.training.nodes;
  result.steps = estimated_steps(plan);
  result.steps_per_pass = plan.training.steps_per_pass;
  result.learning_rate = learning_rate;
  if (plan.model != nullptr)
    result.layout = &plan.model->layout();
  return result;
}

} // namespace caps
