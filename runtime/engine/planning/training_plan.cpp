// The planning steps for the settings that all nodes share: the length of the
// run, the final exchange plan, and the `training_config` that collects them.

#include "runtime/engine/planning/training_plan.hpp"

#include "messages/base/checked_arithmetic.hpp"
#include "models/data/private_data.hpp"
#include "models/training/task.hpp"
#include "runtime/engine/planning/compression_checks.hpp"
#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/intervals.hpp"
#include "runtime/engine/planning/network_plan.hpp"
#include "runtime/engine/planning/objective_bias.hpp"
#include "runtime/engine/planning/privacy_plan.hpp"
#include "runtime/engine/planning/step_probe.hpp"
#include "runtime/engine/planning/task_device.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <utility>

namespace caps {

namespace {

/// Returns the intervals at whose multiples the run evaluates. Checkpoints are
/// written only at evaluations, so each adds one.
std::vector<int64_t> evaluation_intervals(const scenario& scenario,
                                          const task_plan& task,
                                          const training_length& length) {
  if (length.times.has_interval())
    return {};
  auto every = plan_intervals(scenario, task, length);
  if (every.checkpoint > 0)
    return {every.evaluation, every.checkpoint};
  return {every.evaluation};
}

/// @throws input_error if augmentation is enabled for data other than images
augmentation plan_augmentation(const scenario& scenario, const task_plan& task,
                               const source_map& locations) {
  augmentation result{scenario.crop_padding, scenario.flip};
  if (result.enabled() && task.data.train->shape().sample.size() != 3) {
    auto key = result.flip ? "data.flip" : "data.crop_padding";
    locations.refuse(key, "requires image data; remove this key");
  }
  return result;
}

/// Refuses a run in which a node would make more than `count_max` steps.
void check_step_count(const scenario& scenario, int64_t steps_per_epoch,
                      const source_map& locations) {
  auto check = [&](const std::string& key, int64_t count, int64_t steps_each) {
    locations.locate(key, [&] {
      checked_product({count, steps_each}, key + ": the number of steps");
    });
  };
  if (scenario.steps == 0 && scenario.rounds == 0)
    check("training.epochs", scenario.epochs, steps_per_epoch);
  if (auto rounds = scenario.protocol.factory()->servers().rounds) {
    if (rounds->local_steps == 0)
      check("protocol.local_epochs", rounds->local_epochs, steps_per_epoch);
    check("training.rounds", scenario.rounds,
          rounds->local_steps_of(steps_per_epoch));
  }
}

/// Makes a federated protocol's round the unit of all lengths and intervals.
/// From here on, `length.steps` counts rounds, and an "epoch" is one round.
void count_rounds(const scenario& scenario, const federated_rounds& rounds,
                  training_length& length) {
  auto per_round = rounds.local_steps_of(length.steps_per_pass);
  length.steps = scenario.rounds > 0
                   ? scenario.rounds
                   : (length.steps_total() - 1) / per_round + 1;
  length.steps_per_epoch = 1;
}

/// Whether peers average the model's buffers, such as running statistics.
bool averages_buffers(const protocol_factory& protocol, const task_plan& task,
                      const exchange_plan& communication) {
  // Nodes that own different parts would dilute each other's statistics.
  return protocol.uses(communication).buffers
         && task.describe_model().parts.empty()
         && task.layout().averaged_numel() > 0;
}

/// Tries a training step on one sample. Batch normalization over a
/// single value throws, or in a traced model makes the running variance NaN.
bool trains_on_single_sample(training_config training, const dataset& data) {
  int64_t sample = 0;
  training.options = training.options.device(at::kCPU);
  const auto& model = *training.model;
  auto tensors = probe_tensors(training);
  try {
    model.gradient(tensors, {data, {&sample, 1}});
  } catch (const std::exception&) {
    return false;
  }
  return buffers_are_finite(model, tensors.buffers);
}

} // namespace

training_length plan_length(const scenario& scenario, const data_plan& samples,
                            const source_map& locations) {
  training_length result;
  result.unit = scenario.unit();
  result.times = {.duration = scenario.duration,
                  .interval = scenario.evaluation_every.time()};
  if (samples.model == nullptr) {
    result.steps = count_max;
    // A program has no epochs, so this is just the default interval of reports.
    result.steps_per_epoch = result.unit == progress_unit::round ? 1 : 10;
    return result;
  }
  result.epochs = scenario.epochs;
  result.steps = scenario.steps;
  result.accumulation_steps = scenario.accumulation_steps;
  result.sampling = {.batch_size = scenario.batch_size,
                     .samples_per_node = scenario.samples_per_node,
                     .drop_last = scenario.drop_last,
                     .merge_single_sample
                     = !samples.layout().whole_model().buffers().empty()};
  result.steps_per_pass = 1; // if no node has samples
  for (int64_t node = 0; node < std::ssize(samples.node_shards); ++node)
    result.steps_per_pass = std::max(
      result.steps_per_pass, steps_in_pass(scenario, samples, result, node));
  result.steps_per_epoch = result.steps_per_pass;
  check_step_count(scenario, result.steps_per_epoch, locations);
  for (const auto& shard : samples.node_shards)
    result.shard_sizes.push_back(
      shard.empty() ? 0
                    : sampler{shard, result.sampling, random_stream{0}}
                        .samples_per_epoch());
  // Streams of unknown length keep equal placeholder sizes.
  // `check_data_loading` refuses a scenario that would weight the nodes by
  // them.
  if (const auto& loading = samples.data.train->loading();
      !loading.stream_sizes.empty() && !loading.has_unknown_sizes())
    result.shard_sizes = loading.stream_sizes;
  if (auto rounds = scenario.protocol.factory()->servers().rounds) {
    count_rounds(scenario, *rounds, result);
  } else if (!has_known_epochs(samples)) {
    result.steps_per_epoch = count_max;
    result.unit = progress_unit::step; // a duration does not imply this
  }
  return result;
}

bool loses_messages(const link_plan& links, const membership_rules* rules) {
  return links.is_lossy() || (rules != nullptr && !rules->faults.empty());
}

exchange_plan
complete_exchanges(exchange_plan communication, const scenario& scenario,
                   const task_plan& task, const mixing_matrix& mixing,
                   const link_plan& links, const membership_plan& membership) {
  const auto& protocol = *scenario.protocol.factory();
  const auto& rules = membership.rules;
  communication.loses_messages = loses_messages(links, rules.get());
  communication.may_defer_small_updates
    = may_defer_small_updates(scenario, task.optimizers);
  if (rules != nullptr)
    communication.elastic_nodes_min = rules->min_nodes;
  // A paused node may have no replacement, so the others wait for its return.
  if (rules != nullptr && (rules->is_aligned || !rules->parts.empty())) {
    // Pauses may follow each other, and a paused node hears nothing either.
    std::chrono::nanoseconds silence{0};
    for (const auto& planned : rules->faults)
      if (planned.kind == fault_kind::pause)
        silence = std::min(silence + *planned.lasts, duration_max);
    int64_t timeouts
      = silence / std::max(communication.timeout, std::chrono::nanoseconds{1});
    if (communication.missed_max > 0)
      communication.missed_max
        = std::max(communication.missed_max, timeouts + 1);
  }
  if (averages_buffers(protocol, task, communication)) {
    auto has_all_nodes = membership.crashes.empty()
                         && (rules == nullptr || rules->absent.empty());
    communication.has_equal_self_weights
      = has_all_nodes
        && has_equal_self_weights(mixing, *communication.schedule,
                                  protocol.local_steps());
  }
  return communication;
}

training_config make_training(const scenario& scenario, const task_plan& task,
                              const training_length& length,
                              const graph& topology, const server_plan& serving,
                              const target_plan& target,
                              const optimizer_plan& optimizers,
                              const membership_plan& membership,
                              const exchange_plan& exchanges,
                              std::shared_ptr<const privacy_config> privacy,
                              const source_map& locations) {
  training_config result{length};
  result.nodes = static_cast<node_id>(topology.nodes());
  result.seed = static_cast<uint64_t>(scenario.seed);

  // The model and its data.
  result.model = task.model;
  result.start = scenario.initialization == "he"
                   ? initialization::he
                   : initialization::uniform_fan_in;
  result.shared_init = scenario.shared_init;
  const auto& start = result.describe_model().start;
  result.start_weights = start.weights;
  result.start_buffers = start.buffers;
  auto device = plan_device("model.device", scenario.device, locations);
  result.options = at::device(device).dtype(task.dtype);
  result.train = task.data.train;
  if (result.train != nullptr)
    result.augmentation = plan_augmentation(scenario, task, locations);
  result.shared = membership.resharding;
  result.target = target.model;
  result.projection = target.projection;
  result.is_timing_only = target.model && scenario.target.timing_only;

  // The protocol and its communication.
  result.protocol = scenario.protocol.factory();
  result.servers = serving.slices;
  result.has_idle_nodes = result.protocol->servers().rounds.has_value();
  result.is_elastic = membership.rules != nullptr;
  result.availability = membership.availability;
  result.communication = exchanges;
  result.averages_buffers = averages_buffers(*result.protocol, task, exchanges);
  result.network = plan_network(scenario, result.nodes, locations);
  if (scenario.network.connections > 1 && scenario.clock == "real"
      && result.network->is_ideal())
    locations.refuse("network.connections",
                     "only the simulated network has parallel TCP streams; "
                     "remove this key, or emulate a [network] on one machine");

  // The updates.
  result.optimizer = optimizers.rule;
  result.rates = optimizers.rates;
  result.outer_optimizer = optimizers.outer;
  if (optimizers.outer)
    result.outer_period = result.protocol->local_steps();
  result.max_grad_norm = scenario.max_grad_norm;
  result.privacy = std::move(privacy);

  // The reports.
  result.evaluation_intervals = evaluation_intervals(scenario, task, length);
  result.evaluates_at_start = scenario.evaluation_at_start;
  result.report_every = scenario.rounds_every;
  result.disclosures = release_policy_of(scenario);
  return result;
}

void check_batch_size(const scenario& scenario, const data_plan& samples,
                      const training_config& training,
                      const source_map& locations) {
  const auto& sampling = training.sampling;
  if (!sampling.merge_single_sample || !has_whole_samples(samples))
    return;
  const auto& loading = samples.data.train->loading();
  if (loading.has_batch_sampler || !loading.stream_sizes.empty())
    return;
  for (int64_t node = 0; node < std::ssize(samples.node_shards); ++node) {
    auto index = find_single_sample_batch(scenario, samples, sampling, node);
    if (!index)
      continue;
    // All nodes have the same model, so one successful dry run clears them all.
    if (trains_on_single_sample(training, *probe_data(samples.data)))
      return;
    std::string_view remedy = "give every node at least two samples";
    if (sampling.batch_size == 1)
      remedy = "increase training.batch_size";
    else if (*index > 0)
      remedy = "set training.drop_last = true to skip the sampler's last batch";
    locations.fail_at(
      sampling.batch_size == 1 || *index > 0 ? "training.batch_size" : "model",
      fmt::format("node {} would train on batches of one sample, but batch "
                  "normalization needs at least two; {}",
                  node, remedy));
  }
}

} // namespace caps
