// Derives the length of an epoch from the way a task loads its data: by index,
// through its own sampler, or as a stream. Refuses or notes keys that need a
// length that is unknown or varies. Private data stays on its node's host, so
// planning cannot run its sampler.

#include "runtime/engine/planning/data_loading.hpp"

#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/scenario/protocol_parts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <string_view>

namespace caps {

namespace {

/// Returns why the steps per epoch are unknown; empty if they are known.
std::string_view why_epochs_are_unknown(const dataset& train) {
  const auto& loading = train.loading();
  if (train.size() == 0)
    return "the task has no training set";
  if (loading.has_unknown_sizes())
    return "Task.train is a stream without __len__";
  if (loading.has_sampler && train.is_private())
    return "the length of a sampler of private data is known only on its host";
  return {};
}

/// Returns a training node's sampler. Private data counts as a plain dataset.
sampler planned_sampler(const scenario& scenario, const data_plan& samples,
                        const sampler_options& options, int64_t node) {
  const auto& train = samples.data.train;
  return {samples.node_shards[static_cast<size_t>(node)], options,
          shuffle_stream(static_cast<uint64_t>(scenario.seed), node),
          train->is_private() ? nullptr : own_batches(train, node)};
}

bool has_samples(const data_plan& samples, int64_t node) {
  return !samples.node_shards[static_cast<size_t>(node)].empty();
}

bool has_task_scheduler(const task_plan& task) {
  return task.optimizers.inner && task.optimizers.inner->unit;
}

/// Whether the learning rate depends on the epoch.
bool schedules_by_epoch(const scenario& scenario, const task_plan& task) {
  if (has_task_scheduler(task))
    return task.optimizers.inner->unit == schedule_unit::epoch
           && scenario.duration.count() == 0;
  const auto& choice = scenario.lr_schedule;
  auto rates = choice.factory()->make();
  auto is_constant = choice.name() == "constant" && rates.goals().empty();
  return rates.unit() == schedule_unit::epoch && !is_constant;
}

/// Whether servers weight the nodes by their numbers of samples.
bool weights_by_samples(const scenario& scenario) {
  auto parts = parts_of(scenario);
  return parts.weights_by_samples() && !parts.aggregation.is_order_statistic();
}

/// Returns how the lengths of a sampler's epochs differ; empty if they do not.
std::string find_varying_epoch(const run_plan& plan) {
  constexpr int64_t nodes_compared = 8;
  constexpr int64_t epochs_compared = 5;
  for (int64_t node = 0; node < std::min(plan.scenario.nodes, nodes_compared);
       ++node) {
    if (!has_samples(plan, node))
      continue;
    auto batches
      = planned_sampler(plan.scenario, plan, plan.training.sampling, node);
    auto first = batches.steps_per_epoch();
    for (int64_t epoch = 1; epoch < epochs_compared; ++epoch) {
      batches.start_epoch(epoch);
      if (auto other = batches.steps_per_epoch(); other != first)
        return fmt::format("the task's sampler gives node {} {} batches in "
                           "epoch 1 but {} in epoch {}",
                           node, first, other, epoch + 1);
    }
  }
  return {};
}

} // namespace

bool has_known_epochs(const task_plan& task) {
  return !task.data.train || why_epochs_are_unknown(*task.data.train).empty();
}

bool has_whole_samples(const task_plan& task) {
  const auto& train = *task.data.train;
  return train.size() > 0
         && (!train.loading().is_aligned || task.data.node_sizes.empty());
}

std::optional<pass_size> longest_pass(const run_plan& plan) {
  if (!plan.data.train || !has_known_epochs(plan))
    return std::nullopt;
  const auto& train = *plan.data.train;
  pass_size result;
  for (int64_t node = 0; node < std::ssize(plan.node_shards); ++node) {
    if (!has_samples(plan, node))
      continue;
    auto batches
      = planned_sampler(plan.scenario, plan, plan.training.sampling, node);
    auto samples
      = train.loading().has_sampler
          ? std::ssize(train.batches(node, batches.samples(), 0).samples)
          : plan.training.shard_sizes[static_cast<size_t>(node)];
    result.samples = std::max(result.samples, samples);
    result.batches = std::max(result.batches, batches.steps_per_epoch());
  }
  return result;
}

int64_t batches_per_pass(const scenario& scenario, const data_plan& samples,
                         const sampler_options& options, int64_t node) {
  if (!has_samples(samples, node))
    return 0;
  return planned_sampler(scenario, samples, options, node).steps_per_epoch();
}

int64_t steps_in_pass(const scenario& scenario, const data_plan& samples,
                      const training_length& length, int64_t node) {
  auto batches = batches_per_pass(scenario, samples, length.sampling, node);
  return (batches - 1) / length.accumulation_steps + 1;
}

std::optional<int64_t> find_single_sample_batch(const scenario& scenario,
                                                const data_plan& samples,
                                                const sampler_options& options,
                                                int64_t node) {
  if (!has_samples(samples, node))
    return std::nullopt;
  auto batches = planned_sampler(scenario, samples, options, node);
  auto count = batches.steps_per_epoch();
  for (int64_t index = 0; index < count; ++index)
    if (batches.next().size() == 1)
      return index;
  return std::nullopt;
}

void check_data_loading(const scenario& scenario, const task_plan& task,
                        const source_map& locations) {
  const auto& train = *task.data.train;
  if (!train.loading().stream_sizes.empty()) {
    constexpr auto no_indices
      = "the samples of a stream have no indices; remove this key";
    locations.refuse_if(scenario.samples_per_node > 0, "data.samples_per_node",
                        no_indices);
    locations.refuse_if(scenario.client_holdout > 0,
                        "evaluation.client_holdout", no_indices);
    locations.refuse_if(scenario.departed_data == "redistribute",
                        "membership.data",
                        "a stream cannot move to other nodes; use \"keep\"");
  }
  // If an epoch has no known length, refuse every key that counts epochs.
  auto reason = why_epochs_are_unknown(train);
  if (reason.empty())
    return;
  auto instead = [&](std::string_view key) {
    return fmt::format("an epoch has no length, because {}; set {} instead",
                       reason, key);
  };
  auto rounds = scenario.protocol.factory()->servers().rounds;
  auto has_duration = scenario.duration.count() > 0;
  locations.refuse_if(
    scenario.steps == 0 && scenario.rounds == 0 && !has_duration,
    "training.epochs", instead(rounds ? "training.rounds" : "training.steps"));
  // Local epochs work with a sampler of private data, because each client knows
  // the length of its own sampler.
  locations.refuse_if(rounds && rounds->local_steps == 0 && !train.is_private()
                        && train.size() > 0,
                      "protocol.local_epochs", instead("protocol.local_steps"));
  locations.refuse_if(
    train.loading().has_unknown_sizes() && !train.loading().shares_stream
      && weights_by_samples(scenario),
    "protocol.weighting",
    "\"samples\" needs the size of each node's dataset, but "
    "Task.train(node) is a stream without __len__; add __len__, or set "
    "protocol.weighting = \"uniform\"");
  if (rounds) // its schedules and intervals count rounds
    return;
  auto by_epoch = locations.locate(
    "lr_schedule", [&] { return schedules_by_epoch(scenario, task); });
  locations.refuse_if(by_epoch && has_task_scheduler(task), "task.python",
                      instead("Task.scheduler_interval = \"step\""));
  locations.refuse_if(by_epoch, "lr_schedule.unit",
                      instead("lr_schedule.unit = \"step\""));
  // An evaluation interval in epochs can be replaced by
  // `default_interval_steps`, unless the results depend on it: it decides where
  // a run stops, and which model is the best.
  auto needs_interval = scenario.evaluation_every.count > 1 || has_duration
                        || scenario.checkpoint_best
                        || scenario.stopping.is_enabled();
  auto reject_epochs
    = [&](const char* key, const run_interval& every, bool matters) {
        locations.refuse_if(matters && every.epochs_or_rounds() > 0, key,
                            instead(fmt::format("{} = \"100 steps\"", key)));
      };
  reject_epochs("evaluation.every", scenario.evaluation_every, needs_interval);
  reject_epochs("checkpoint.every", scenario.checkpoint_every, true);
  reject_epochs("recording.snapshot_every", scenario.snapshot_every,
                !scenario.snapshot_every.is_automatic());
}

void note_inexact_epochs(const run_plan& plan, findings& found) {
  const auto& scenario = plan.scenario;
  const auto& train = *plan.data.train;
  auto rounds = scenario.protocol.factory()->servers().rounds;
  if (auto reason = why_epochs_are_unknown(train); !reason.empty()) {
    if (!rounds && scenario.evaluation_every.epochs_or_rounds() > 0)
      found.note(
        fmt::format("evaluations are {} steps apart instead of one epoch, "
                    "because {}; set evaluation.every in steps",
                    default_interval_steps, reason));
    return;
  }
  // A task's sampler may give another number of batches in each epoch. That
  // matters only if the run's length or schedule counts several epochs.
  if (!train.loading().has_sampler)
    return;
  std::string_view advice;
  if (rounds && rounds->local_steps == 0 && rounds->local_epochs > 1)
    advice = "set protocol.local_steps for an exact length";
  else if (!rounds && scenario.steps == 0 && scenario.epochs > 1)
    advice = "set training.steps for an exact length";
  else if (!rounds && (scenario.steps > 0 || scenario.duration.count() > 0)
           && schedules_by_epoch(scenario, plan))
    advice = "schedule the learning rate by step";
  else
    return;
  if (auto difference = find_varying_epoch(plan); !difference.empty())
    found.note(
      fmt::format("{}; no batch is skipped, but epochs are counted as if all "
                  "were equally long; {}",
                  difference, advice));
}

} // namespace caps
