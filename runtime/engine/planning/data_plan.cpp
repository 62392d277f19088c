// The first steps of planning: load the task, and divide its samples among the
// nodes.

#include "runtime/engine/planning/data_plan.hpp"

#include "messages/message_limits.hpp"
#include "models/kernels/device/device.hpp"
#include "models/tensor/memory.hpp"
#include "models/training/timing_task.hpp"
#include "runtime/engine/planning/client_data.hpp"
#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/loaded_task.hpp"
#include "runtime/engine/planning/parts_checks.hpp"
#include "runtime/engine/planning/privacy_plan.hpp"
#include "runtime/engine/planning/program_plan.hpp"
#include "runtime/engine/planning/target_plan.hpp"
#include "runtime/engine/planning/validation_split.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// Raises the size limit of deserialized tensors to fit the model. Run
/// snapshots and recordings contain serialized messages, which must remain
/// readable however large the model is.
void allow_payloads_of(const parameter_layout& layout) {
  auto bytes = message_payload_bytes_max(
    vector_bytes_max(layout.numel(), layout.buffer_numel()));
  payload_bytes_max(std::max(payload_bytes_max(), bytes));
}

/// Throws `input_error` if the parameters and gradients of all CPU nodes exceed
/// the memory. `check_memory` needs the finished plan, and planning for a huge
/// number of nodes is too slow to wait for.
void check_node_count(const scenario& scenario, const task_plan& task,
                      const source_map& locations) {
  if (scenario.clock != "virtual") // the nodes may run on other hosts
    return;
  auto numel = task.layout().numel();
  auto width = task.dtype == at::kDouble ? 8 : 4;
  auto is_cpu = [](const std::string& device) {
    return device == "cpu"
           || (device == "auto" && find_device(device).is_cpu());
  };
  auto cpu_nodes = is_cpu(scenario.device) ? scenario.nodes : 0;
  for (const auto& own : scenario.node_overrides)
    if (!own.device.empty() && is_cpu(own.device) != is_cpu(scenario.device))
      cpu_nodes += is_cpu(own.device) ? 1 : -1;
  if (scenario.protocol.factory()->servers().rounds) // clients may be spilled
    cpu_nodes = std::min<int64_t>(cpu_nodes, 1);
  // Each node holds at least two vectors: its parameters and its gradient.
  auto needed
    = 2. * width * static_cast<double>(numel) * static_cast<double>(cpu_nodes);
  locations.locate("nodes.count", [&] {
    require_memory(needed,
                   fmt::format("nodes.count: {} nodes with {} parameters",
                               cpu_nodes, numel));
  });
}

/// Throws `input_error` if the sample indices alone exceed the memory. Every
/// process lists all samples, even those that it never loads.
void check_sample_count(const scenario& scenario, const task_plan& task,
                        const source_map& locations) {
  // An index is stored four times: in the training split, in a shard, in the
  // node's configuration and in its sampler.
  constexpr double bytes_per_sample = 4 * sizeof(int64_t);
  auto samples = task.data.train->size();
  auto key = scenario.node_sizes.empty() ? "data" : "data.node_sizes";
  locations.locate(key, [&] {
    require_memory(bytes_per_sample * static_cast<double>(samples),
                   fmt::format("{}: the indices of {} samples", key, samples));
  });
}

/// Divides `samples` among the nodes. [partition] applies only if the data does
/// not already say which client or node owns each sample.
shards partition_samples(const scenario& scenario, const dataset_pair& data,
                         std::span<const int64_t> samples,
                         const source_map& locations) {
  if (!data.clients.train.empty())
    return locations.locate(
      locations.is_set("nodes.count") ? "nodes.count" : "data.client_id", [&] {
        return partition_by_client(samples, data.clients, scenario.nodes);
      });
  auto key = locations.is_set("partition") ? "partition" : "nodes.count";
  return locations.locate(key, [&] {
    if (!data.node_sizes.empty())
      return partition_by_node(samples, data.node_sizes);
    if (data.train->loading().is_aligned)
      return shards(static_cast<size_t>(scenario.nodes),
                    {samples.begin(), samples.end()});
    // With a holdout, the shards decide which samples are test samples.
    random_stream stream{scenario.client_holdout > 0
                           ? scenario.held_out_seed()
                           : static_cast<uint64_t>(scenario.seed),
                         no_node, "partition"};
    return scenario.partition.factory()->make(
      {*data.train, samples, scenario.nodes}, stream);
  });
}

/// Like `partition_samples`, for the samples outside the validation split. If
/// these are too few for [partition], it divides all samples.
shards partition_without_validation(const scenario& scenario,
                                    const dataset_pair& data,
                                    std::span<const int64_t> samples,
                                    const source_map& locations) {
  try {
    return partition_samples(scenario, data, samples, locations);
  } catch (const input_error&) {
    return partition_samples(scenario, data, all_samples(data.train->size()),
                             locations);
  }
}

/// Refuses keys that hold out validation samples where that is impossible.
void check_validation_keys(const scenario& scenario, const task_plan& task,
                           const source_map& locations) {
  locations.refuse_if(scenario.folds > 0 && task.validation.data != nullptr,
                      "data.folds",
                      "all folds would be equal, because the task has its own "
                      "validation set; remove this key or Task.validation");
  if (!holds_out_validation(scenario, task))
    return;
  const auto& train = *task.data.train;
  auto refuse_if = [&](bool is_wrong, std::string_view reason) {
    locations.refuse_if(
      is_wrong, scenario.folds > 0 ? "data.folds" : "data.validation",
      fmt::format("{}; instead, give a Python task its own validation set as "
                  "Task.validation",
                  reason));
  };
  refuse_if(train.size() == 0, "the task has no training set");
  refuse_if(!train.loading().stream_sizes.empty(),
            "the samples of a stream have no indices");
  refuse_if(!has_whole_samples(task),
            "the task's data is aligned, but no node has whole rows to "
            "validate on");
  refuse_if(train.is_private() && scenario.privacy.is_enabled(),
            "validation metrics have no noise, so they would reveal the nodes' "
            "private samples");
}

} // namespace

task_plan plan_task(loaded_scenario& loaded) {
  auto& [scenario, locations] = loaded;
  task_plan result;
  result.dtype = scenario.dtype == "float64" ? at::kDouble : at::kFloat;
  if (scenario.protocol.factory()->program()) {
    plan_program(scenario, locations);
    return result;
  }
  auto source = load_task(scenario, locations);
  result.model = std::move(source.model);
  result.data = std::move(source.data);
  result.validation = std::move(source.validation);
  result.optimizers = std::move(source.optimizers);
  result.directions = std::move(source.higher_is_better);
  if (source.evaluation_batch_size > 0)
    scenario.evaluation_batch_size = source.evaluation_batch_size;
  if (source.needs_float64)
    result.dtype = at::kDouble;
  if (source.privacy)
    adopt_task_privacy(loaded, *source.privacy);
  check_parts(scenario, result, locations);
  resolve_privacy(scenario, locations);
  if (scenario.target.timing_only) {
    check_timing_only(scenario, result.describe_model(), locations);
    result.model = make_timing_task(result.model);
    result.data.test = nullptr;
    result.validation = {};
  }
  check_validation_keys(scenario, result, locations);
  check_data_loading(scenario, result, locations);
  check_node_count(scenario, result, locations);
  check_sample_count(scenario, result, locations);
  allow_payloads_of(result.layout());
  return result;
}

data_plan plan_data(const scenario& scenario, task_plan task,
                    const source_map& locations) {
  data_plan result{std::move(task)};
  if (result.model == nullptr)
    return result;
  const auto& data = result.data;
  auto holds_out = holds_out_validation(scenario, result);
  auto split = locations.locate("data.validation", [&] {
    return holds_out ? validation_split(scenario, data.train->size())
                     : held_out{};
  });
  // The clients' test samples must not depend on the validation set, or tuning
  // would use the test samples of the final runs.
  auto has_tests_first
    = scenario.client_holdout > 0 && !scenario.splits_by_run();
  auto has_owners = !data.clients.train.empty() || !data.node_sizes.empty();
  result.node_shards
    = holds_out && !has_tests_first && !has_owners
        ? partition_without_validation(scenario, data, split.train, locations)
        : partition_samples(scenario, data, all_samples(data.train->size()),
                            locations);
  auto take_tests = [&] {
    result.client_tests
      = take_client_test_sets(scenario, result, result.node_shards, locations);
  };
  if (has_tests_first)
    take_tests();
  if (holds_out)
    locations.locate("data.validation",
                     [&] { take_validation_samples(scenario, result); });
  if (!has_tests_first)
    take_tests();
  return result;
}

} // namespace caps
