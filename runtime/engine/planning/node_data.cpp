// Handles private data: training data that each node stores on its own host
// (`data.node_path`), and that planning therefore cannot read. This is
// independent of [privacy], which adds differential privacy.

#include "runtime/engine/planning/node_data.hpp"

#include "messages/base/errors.hpp"
#include "models/data/private_data.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>

namespace caps {

namespace {

/// Refuses a run with [privacy] in which two nodes, or a node and the test set,
/// have the same data. Epsilon would not cover that, because each node accounts
/// only for its own steps and test metrics have no noise. A Python executor
/// checks the datasets of its task itself.
void check_distinct_files(const run_plan& plan,
                          std::span<const node_id> nodes) {
  std::map<uint64_t, node_id> owners;
  for (auto id : nodes) {
    if (id >= plan.scenario.nodes)
      continue;
    auto [first, is_new]
      = owners.emplace(plan.data.train->load_node(id).digest, id);
    if (!is_new)
      throw input_error(
        fmt::format("data.node_path: gives the same samples to nodes {} and "
                    "{}, so they would spend the privacy budgets of both; give "
                    "each node its own samples",
                    first->second, id));
  }
  if (plan.data.test == nullptr)
    return;
  if (auto owner = owners.find(plan.data.test->digest()); owner != owners.end())
    throw input_error(
      fmt::format("data.path: the test set is the training data of node {}, "
                  "but [privacy] does not protect test data; use other "
                  "samples, or replace data.path with data.schema",
                  owner->second));
}

} // namespace

bool reads_node_files(const scenario& scenario) {
  return scenario.task.python.empty() && !scenario.node_path.empty();
}

void check_private_data_keys(const scenario& scenario,
                             const source_map& locations) {
  if (!reads_node_files(scenario) && scenario.node_sizes.empty())
    return;
  locations.refuse_if(
    scenario.task.python.empty() && scenario.node_path.empty(),
    "data.node_sizes", "requires data.node_path or a Python task");
  locations.refuse_if(
    !scenario.node_sizes.empty()
      && std::ssize(scenario.node_sizes) != scenario.nodes,
    "data.node_sizes",
    fmt::format("has {} entries, expected one for each of the {} nodes",
                scenario.node_sizes.size(), scenario.nodes));
  locations.refuse_if(
    scenario.departed_data == "redistribute", "membership.data",
    "private samples cannot move to other nodes; use \"keep\"");
}

std::vector<std::string> load_node_data(const run_plan& plan,
                                        std::span<const node_id> nodes) {
  std::vector<std::string> result;
  if (plan.facts.has_model && plan.data.train->is_private())
    for (auto id : nodes)
      if (id < plan.scenario.nodes)
        for (auto& text : plan.data.train->load_node(id).warnings)
          result.push_back(std::move(text));
  if (plan.scenario.privacy.is_enabled() && reads_node_files(plan.scenario))
    check_distinct_files(plan, nodes);
  if (constexpr size_t listed_max = 50; result.size() > listed_max) {
    auto omitted = result.size() - listed_max;
    result.resize(listed_max);
    result.push_back(fmt::format(
      "{} more warnings about the nodes' data; check lists all", omitted));
  }
  return result;
}

std::vector<std::string> load_all_node_data(const run_plan& plan) {
  std::vector<node_id> nodes(plan.nodes.size());
  std::iota(nodes.begin(), nodes.end(), node_id{0});
  std::vector<std::string> result;
  for (auto& text : load_node_data(plan, nodes))
    if (!std::ranges::contains(plan.findings.warnings, text)
        && !std::ranges::contains(result, text))
      result.push_back(std::move(text));
  return result;
}

run_plan with_data_schema(run_plan plan) {
  if (reads_node_files(plan.scenario)) {
    plan.scenario.data_schema = data_schema::of(plan.data).json();
    plan.scenario.node_sizes = plan.data.node_sizes;
  }
  return plan;
}

void omit_test_set(scenario& scenario) {
  if (!reads_node_files(scenario) || scenario.data_schema.empty())
    return;
  scenario.data_path.clear();
  // A holdout changes the shards, so it must be planned in every process.
  scenario.evaluation_per_client = scenario.client_holdout > 0;
}

} // namespace caps
