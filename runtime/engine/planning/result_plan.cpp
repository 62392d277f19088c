// Decides during planning which models are the result of a run, and on which
// samples the evaluator will score them.

#include "runtime/engine/planning/result_plan.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <set>
#include <utility>

namespace caps {

namespace {

/// Returns one set for each training node, or none if all would be empty.
std::vector<sample_set> sets_by_node(const data_plan& plan,
                                     const std::shared_ptr<const dataset>& data,
                                     shards samples) {
  samples.resize(plan.node_shards.size());
  std::vector<sample_set> result;
  if (data && !std::ranges::all_of(samples, &std::vector<int64_t>::empty))
    for (auto& indices : samples)
      result.push_back({data, std::move(indices)});
  return result;
}

std::vector<sample_set> own_test_sets(const data_plan& plan) {
  if (plan.client_tests.data != nullptr)
    return sets_by_node(plan, plan.client_tests.data,
                        plan.client_tests.samples);
  const auto& clients = plan.data.clients;
  return sets_by_node(plan, plan.data.test,
                      group_by_client(clients.test, clients.ids.size()));
}

/// Returns each node's own validation samples. Usually, the validation set is
/// split off before [partition] applies, so that its samples have no owners.
std::vector<sample_set> own_validation_sets(const data_plan& plan) {
  if (plan.validation.data == nullptr)
    return sets_by_node(plan, plan.data.train, plan.validation_shards);
  shards samples;
  for (int64_t first = 0; auto size : plan.validation.node_sizes) {
    auto& own = samples.emplace_back(static_cast<size_t>(size));
    std::iota(own.begin(), own.end(), std::exchange(first, first + size));
  }
  return sets_by_node(plan, plan.validation.data, std::move(samples));
}

} // namespace

void limit_test_samples(const scenario& scenario,
                        std::vector<int64_t>& indices) {
  auto requested = static_cast<size_t>(scenario.test_samples);
  if (requested == 0 || requested >= indices.size())
    return;
  random_stream stream{scenario.held_out_seed(), no_node, "test samples"};
  stream.shuffle(std::span{indices});
  indices.resize(requested);
  std::ranges::sort(indices);
}

bool has_personal_models(const scenario& scenario,
                         const parameter_layout& layout) {
  // Private tensors never leave their node (`model.tensors`). Each node then
  // has its own, personal model.
  auto rounds = scenario.protocol.factory()->servers().rounds;
  return layout.private_numel() > 0 || (rounds && rounds->personal_models);
}

result_models plan_result(const scenario& scenario, const data_plan& samples,
                          std::span<const server_slice> servers) {
  result_models result;
  result.are_personal = has_personal_models(scenario, samples.layout());
  if (!servers.empty()) {
    result.server = servers.front().server;
    result.is_server_partial = samples.layout().private_numel() > 0;
  }
  std::set<node_id> owners;
  for (const auto& part : samples.describe_model().parts)
    for (auto owner : part.owners)
      owners.insert(static_cast<node_id>(owner));
  result.owners.assign(owners.begin(), owners.end());
  result.validation.common = {samples.data.train, samples.validation_samples};
  if (const auto& own = samples.validation.data)
    result.validation.common = {own, all_samples(own->size())};
  if (const auto& test = samples.data.test)
    result.test.common = {test, all_samples(test->size())};
  limit_test_samples(scenario, result.test.common.indices);
  if (!result.are_personal)
    return result;
  // A personal model is scored on its own node's samples, where those are
  // known.
  result.validation.own = own_validation_sets(samples);
  result.test.own = own_test_sets(samples);
  for (auto& own : result.test.own)
    limit_test_samples(scenario, own.indices);
  return result;
}

void check_personal_models(const run_plan& plan, findings& found) {
  if (!plan.result.are_personal)
    return;
  const auto& validation = plan.result.validation;
  const auto& test = plan.result.test;
  for (auto [split, sets] :
       {std::pair{"validation", &validation.own}, std::pair{"test", &test.own}})
    if (auto count = std::ranges::count_if(
          *sets, [](const sample_set& own) { return own.indices.empty(); }))
      found.note(
        fmt::format("the {0} metrics leave out the personal models of {1} of "
                    "{2} nodes, which have no {0} samples of their own",
                    split, count, sets->size()));
  if (!test.own.empty() && validation.own.empty()
      && !validation.common.indices.empty())
    found.warn(fmt::format(
      "the personal models are validated on the samples of all nodes, because "
      "the validation set is not partitioned; {}",
      plan.validation.data != nullptr
        ? "pass a function of the node as Task.validation"
        : "remove data.validation to select them on their own test samples"));
}

} // namespace caps
