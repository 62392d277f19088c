// Plans `evaluation.per_client`, which scores the result on each client's own
// test samples. With `client_holdout`, these are removed from the client's
// training shard. Otherwise they are the test samples with the client's id.

#include "runtime/engine/planning/client_data.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/result_plan.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

client_test_sets take_client_test_sets(const scenario& scenario,
                                       const task_plan& task,
                                       shards& node_shards,
                                       const source_map& locations) {
  if (!scenario.evaluation_per_client)
    return {};
  const auto& clients = task.data.clients;
  client_test_sets result;
  if (scenario.client_holdout > 0) {
    random_stream stream{scenario.held_out_seed(), no_node, "holdout"};
    result
      = {task.data.train,
         hold_out_per_client(node_shards, scenario.client_holdout, stream)};
    for (const auto& own : result.samples)
      result.held_out.insert(result.held_out.end(), own.begin(), own.end());
  } else {
    result
      = {task.data.test, group_by_client(clients.test, clients.ids.size())};
  }
  if (std::ranges::all_of(result.samples, &std::vector<int64_t>::empty))
    locations.refuse(
      "evaluation.per_client",
      scenario.client_holdout > 0
        ? "no client has a sample to hold out, since each has only one"
        : "the test set has no client ids; set data.client_id, or hold out a "
          "part of each client's samples with evaluation.client_holdout");
  // Personal models are scored on these samples. Limit them as in that score,
  // so that clients.csv lists the values that the final mean averages.
  if (has_personal_models(scenario, task.layout()))
    for (auto& indices : result.samples)
      limit_test_samples(scenario, indices);
  return result;
}

void load_held_out_samples(const run_plan& plan) {
  const auto& data = plan.data.train;
  auto has_tests = !plan.client_tests.held_out.empty();
  // Only data that each node stores on its own host is not loaded yet.
  if ((!has_tests && plan.validation_samples.empty()) || !data->is_private())
    return;
  try {
    for (int64_t node = 0; node < plan.scenario.nodes; ++node)
      data->load_node(node);
  } catch (const error& e) {
    throw error(fmt::format("{}: the head must read the data of all nodes: {}",
                            has_tests ? "evaluation.client_holdout"
                            : plan.scenario.folds > 0 ? "data.folds"
                                                      : "data.validation",
                            message_of(e)),
                e.code());
  }
}

} // namespace caps
