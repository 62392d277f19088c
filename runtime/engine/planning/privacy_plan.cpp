// Plans differential privacy: turns [privacy] into each node's noise and
// budget, and refuses whatever would void the guarantee. The level "sample"
// protects each training sample (DP-SGD), and "client" a federated client's
// whole data. To release a value is to let it leave its node. A ledger is the
// file that counts the noisy steps of a real-clock run.

#include "runtime/engine/planning/privacy_plan.hpp"

#include "models/data/published_data.hpp"
#include "models/training/gaussian_mechanism.hpp"
#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/engine/planning/privacy_ledgers.hpp"
#include "runtime/scenario/protocol_parts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <functional>

namespace caps {

namespace {

privacy_mode mode_of(const privacy_options& options) {
  if (options.level == "sample")
    return privacy_mode::gradients;
  return options.noise_at == "server" ? privacy_mode::server
                                      : privacy_mode::clients;
}

/// Checks and adapts a scenario for `privacy.level = "client"`.
void resolve_client_level(scenario& scenario, const source_map& locations) {
  auto refuse_if = std::bind_front(&source_map::refuse_if, &locations);
  auto rounds = scenario.protocol.factory()->servers().rounds;
  refuse_if(!rounds || rounds->asynchronous || rounds->sites > 0,
            "privacy.level",
            fmt::format("\"client\" needs synchronous rounds between clients "
                        "and one server, which {} does not have; use a "
                        "protocol such as fedavg, or the level \"sample\"",
                        scenario.protocol.name()));
  refuse_if(
    !scenario.protocol.factory()->client_privacy(), "privacy.level",
    fmt::format(
      "\"client\" needs synchronous rounds whose upload is the single field "
      "\"delta\"; if {} has them, {}; otherwise use the level \"sample\"",
      scenario.protocol.name(), how_to_declare(scenario, "client_privacy")));
  auto parts = parts_of(scenario);
  refuse_if(
    !parts.aggregation.is_mean(), "protocol.aggregation",
    "the noise of [privacy] is calibrated for the mean; remove this key");
  refuse_if(parts.weights_by_samples()
              && locations.is_set("protocol." + parts.weighting->key),
            "protocol.weighting",
            "with weights by shard size, a client's influence would exceed the "
            "clipping norm of [privacy]; use \"uniform\"");
  scenario.protocol.decorate([](std::shared_ptr<protocol_factory> factory) {
    factory->weight_uniformly();
    return factory;
  });
  // If the run may not release its events, lower the default recording level,
  // and refuse a request for payloads.
  if (release_policy_of(scenario).allows(disclosure::trace))
    return;
  refuse_if(
    scenario.recording == "payloads", "recording.level",
    "would reveal the updates that [privacy] protects; use \"metrics\"");
  if (scenario.recording == "events")
    scenario.recording = "metrics";
}

/// Refuses a task that would reveal something about its data without noise.
void check_private_task(const run_plan& plan, const source_map& locations) {
  auto refuse_if = std::bind_front(&source_map::refuse_if, &locations);
  const auto& model = plan.model->describe();
  auto is_per_sample = plan.scenario.privacy.level == "sample";
  for (const auto& buffer : model.layout->buffers())
    refuse_if(!is_per_sample || buffer.policy != tensor_policy::personal,
              "privacy.level",
              fmt::format(
                "the model's '{}' depends on the data, and would be released "
                "without noise; {}",
                buffer.name,
                buffer.policy == tensor_policy::personal
                  ? "share it if it is a parameter, or use the level \"sample\""
                  : "replace batch normalization with group normalization, "
                    "and remove other running statistics"));
  const auto& loading = plan.data.train->loading();
  if (!is_per_sample) {
    refuse_if(plan.result.are_personal, "privacy.level",
              "personal models would be released without noise; use the level "
              "\"sample\"");
    refuse_if(plan.scenario.privacy.noise_at == "clients"
                && (loading.has_sampler || !loading.stream_sizes.empty()),
              "privacy.noise_at",
              "a client reports the number and size of its batches without "
              "noise; use a map-style dataset, and remove Task.sampler and "
              "batch_sampler");
    return;
  }
  refuse_if(model.has_custom_step, "privacy.level",
            "DP-SGD cannot clip the gradients inside Task.step; use Task.loss "
            "and Task.optimizer");
  refuse_if(loading.has_sampler || !loading.stream_sizes.empty()
              || loading.lookahead > 0,
            "privacy.level",
            "DP-SGD draws its batches by Poisson sampling; use a map-style "
            "dataset, and remove Task.sampler, batch_sampler and prefetch");
}

/// Refuses samples that several nodes have, because each node accounts only for
/// its own steps.
void check_disjoint_shards(const run_plan& plan, const source_map& locations) {
  std::vector<bool> is_taken(static_cast<size_t>(plan.data.train->size()));
  for (const auto& shard : plan.node_shards)
    for (auto sample : shard) {
      locations.refuse_if(
        is_taken.at(static_cast<size_t>(sample)), "partition.kind",
        "a sample on several nodes would spend the budgets of all of them; use "
        "a partition with disjoint shards");
      is_taken[static_cast<size_t>(sample)] = true;
    }
  // Loading the nodes' own files throws if two nodes have the same samples.
  // With `data.node_sizes`, the files may be on other hosts, and are checked
  // there.
  if (plan.scenario.node_sizes.empty())
    locations.locate("data", [&] { load_all_node_data(plan); });
}

/// Returns a node's sampling rate and number of steps under DP-SGD. As in
/// Opacus, the rate is one over the steps of a pass.
node_mechanism gradient_mechanism(const scenario& scenario,
                                  const data_plan& samples,
                                  const training_length& length, node_id id) {
  auto per_pass = steps_in_pass(scenario, samples, length, id);
  auto steps = static_cast<double>(length.steps_total());
  if (auto rounds = scenario.protocol.factory()->servers().rounds)
    steps *= static_cast<double>(rounds->local_steps_of(per_pass));
  return {.sampling_rate = 1 / static_cast<double>(per_pass),
          .planned_steps = static_cast<int64_t>(
            std::min(steps, static_cast<double>(count_max)))};
}

/// Sets a node's noise multiplier. With `target_epsilon`, the noise follows
/// from the planned steps. With `max_epsilon`, the noise limits the steps. The
/// two keys exclude each other. `planned_steps` is only a forecast: the node's
/// `privacy_budget` enforces the limit during the run.
void plan_noise(const scenario& scenario, privacy_config& privacy, node_id id) {
  const auto& options = scenario.privacy;
  auto& own = privacy.nodes[static_cast<size_t>(id)];
  own.noise_multiplier = options.noise_multiplier;
  if (options.target_epsilon > 0) {
    own.noise_multiplier
      = privacy.sensitivity()
        * accountant_of(scenario).noise_multiplier(
          options.target_epsilon, own.sampling_rate, own.planned_steps);
  } else if (options.max_epsilon > 0) {
    auto spare = privacy.run.spare_steps({privacy.event_of(id, 1)});
    if (!spare)
      throw input_error(fmt::format("the first step of node {} would exceed "
                                    "privacy.max_epsilon; increase it or "
                                    "privacy.noise_multiplier",
                                    id));
    own.planned_steps = std::min(own.planned_steps, 1 + *spare);
  }
}

/// Sets the noise on the count of unclipped updates. That count spends a part
/// of the budget, and the updates get more noise to make up for it. This is
/// possible only if the count's noise exceeds half the noise multiplier (Andrew
/// et al. 2021, theorem 1).
adaptive_clipping plan_adaptive_clipping(const scenario& scenario,
                                         const privacy_config& privacy) {
  const auto& options = scenario.privacy;
  if (options.clip_quantile == 0)
    return {};
  auto noise
    = std::ranges::max(privacy.nodes, {}, &node_mechanism::noise_multiplier)
        .noise_multiplier;
  auto counted = privacy.mode == privacy_mode::server
                   ? privacy.client_rate * static_cast<double>(scenario.nodes)
                   : 1;
  auto count_noise = options.clip_count_noise > 0
                       ? options.clip_count_noise
                       : std::max(counted / 20, noise);
  if (2 * count_noise <= noise)
    throw input_error(fmt::format(
      "privacy.clip_count_noise: must exceed {}, half the noise multiplier, or "
      "the count would spend the whole budget",
      noise / 2));
  return {options.clip_quantile, options.clip_lr, count_noise};
}

constexpr std::string_view fitted_without_noise
  = "the classes, statistics, categories and vocabulary that are fitted on "
    "the training data have no noise; use data.node_path, which fits them on "
    "the test set";

/// Whether the preprocessing was fitted on the training data. It is then saved
/// with the model without noise, and lets one sample change the gradients of
/// all others. A simulation only warns of that.
bool has_fitted_preprocessing(const run_plan& plan) {
  // Data in per-node files (`is_private`) is safe, because its preprocessing is
  // not fitted on the training samples.
  return plan.data.transform != nullptr && !plan.data.train->is_private()
         && plan.scenario.data.factory()->reads_files()
         && !published_datasets().contains(plan.scenario.data.name());
}

} // namespace

release_policy release_policy_of(const scenario& scenario) {
  if (!scenario.privacy.is_enabled())
    return {};
  return {mode_of(scenario.privacy), scenario.clock != "real"};
}

void resolve_privacy(scenario& scenario, const source_map& locations) {
  auto& options = scenario.privacy;
  if (!options.is_enabled())
    return;
  auto refuse_if = std::bind_front(&source_map::refuse_if, &locations);
  refuse_if(options.noise_multiplier == 0 && options.target_epsilon == 0,
            "privacy.level",
            "needs noise; set privacy.target_epsilon or "
            "privacy.noise_multiplier");
  refuse_if(options.target_epsilon > 0 && scenario.duration.count() > 0,
            "privacy.target_epsilon",
            "needs the number of steps, which training.duration leaves open; "
            "set privacy.noise_multiplier and privacy.max_epsilon instead");
  refuse_if(scenario.departed_data != "keep", "membership.data",
            "a sample that moves would spend the budgets of several nodes; use "
            "\"keep\"");
  refuse_if(parts_of(scenario).compression.needs_loss, "protocol.compressor",
            "may adapt to the training loss or to local weights, which "
            "[privacy] withholds; use another compressor");
  refuse_if(scenario.stopping.metric.starts_with("train_"), "stopping.metric",
            "[privacy] withholds training metrics; use a test metric");
  refuse_if(scenario.drop_last && options.level == "sample",
            "training.drop_last",
            "Poisson batches have no last one; remove this key");
  refuse_if(scenario.client_holdout > 0, "evaluation.client_holdout",
            "would release metrics of the nodes' samples without noise; remove "
            "this key");
  if (options.level == "client")
    resolve_client_level(scenario, locations);
  auto is_allowed = [](unsigned char c) { return std::isalnum(c) || c == '_'; };
  refuse_if(options.ledger.size() > 64
              || !std::ranges::all_of(options.ledger, is_allowed),
            "privacy.ledger", "expected up to 64 letters, digits and '_'");
  // A run that names no ledger starts a new one. The name is saved with the
  // scenario, so resuming continues the same ledger.
  if (scenario.clock == "real" && options.ledger.empty())
    options.ledger = fmt::format("{:016x}", private_random{}.next());
}

void adopt_task_privacy(loaded_scenario& loaded,
                        const task_privacy& requested) {
  auto& options = loaded.scenario.privacy;
  // Opacus has chosen its noise for the batches of the task's own loader. The
  // nodes sample at other rates, so a target needs other noise. If the number
  // of steps is open, the target limits them instead.
  auto has_target = requested.target_epsilon > 0;
  if (!options.is_enabled()) {
    options.level = "sample";
    options.clip_norm = requested.clip_norm;
    if (has_target)
      options.delta = requested.delta;
    if (has_target && loaded.scenario.duration.count() == 0) {
      options.target_epsilon = requested.target_epsilon;
    } else {
      options.noise_multiplier = requested.noise_multiplier;
      options.max_epsilon = requested.target_epsilon;
    }
    return;
  }
  auto has_same_noise
    = has_target ? options.budget() == requested.target_epsilon
                     && options.delta == requested.delta
                 : options.noise_multiplier == requested.noise_multiplier;
  if (options.level != "sample" || !has_same_noise
      || options.clip_norm != requested.clip_norm)
    loaded.locations.warn(fmt::format(
      "[privacy] replaces the {} {} and the clipping norm {} that the task "
      "gave to Opacus",
      has_target ? "target epsilon" : "noise multiplier",
      has_target ? requested.target_epsilon : requested.noise_multiplier,
      requested.clip_norm));
}

std::shared_ptr<const privacy_config>
plan_privacy(const scenario& scenario, const data_plan& samples,
             const training_length& length, const graph& topology,
             const source_map& locations) {
  const auto& options = scenario.privacy;
  if (!options.is_enabled())
    return nullptr;
  privacy_config result{.mode = mode_of(options),
                        .clip_norm = options.clip_norm};
  result.awaits_all_clients = result.mode == privacy_mode::server;
  if (options.level == "client") {
    auto sampled = scenario.protocol.factory()->servers().rounds->uploads_of(
      scenario.nodes);
    result.client_rate
      = static_cast<double>(sampled) / static_cast<double>(scenario.nodes);
  }
  locations.locate("privacy", [&] {
    result.run = run_privacy_scope(scenario, samples.node_shards);
    for (node_id id = 0; id < topology.nodes(); ++id) {
      auto& own = result.nodes.emplace_back();
      // Either the server adds the noise, or the nodes with data do.
      auto has_data = id < scenario.nodes;
      if (has_data == (result.mode == privacy_mode::server))
        continue;
      // Only noise at the server gains privacy from the sampling of clients.
      // Noise at a client must protect against the server, which knows whom it
      // sampled.
      if (result.mode == privacy_mode::gradients)
        own = gradient_mechanism(scenario, samples, length, id);
      else
        own = {.sampling_rate = has_data ? 1 : result.client_rate,
               .planned_steps = length.steps_total()};
      plan_noise(scenario, result, id);
    }
    result.adaptive = plan_adaptive_clipping(scenario, result);
  });
  return std::make_shared<privacy_config>(std::move(result));
}

void check_private_run(const run_plan& plan, const source_map& locations) {
  if (!plan.scenario.privacy.is_enabled())
    return;
  check_private_task(plan, locations);
  check_disjoint_shards(plan, locations);
  locations.refuse_if(plan.scenario.clock == "real"
                        && has_fitted_preprocessing(plan),
                      "data.path", fitted_without_noise);
}

void check_privacy_limits(const run_plan& plan, findings& found) {
  const auto& options = plan.scenario.privacy;
  if (!options.is_enabled())
    return;
  if (has_fitted_preprocessing(plan))
    found.warn(fmt::format("privacy: {}", fitted_without_noise));
  if (plan.scenario.clock != "real" && !options.ledger.empty())
    found.warn(
      "privacy.ledger: has no effect, because a simulation keeps no ledger");
  if (!plan.training.disclosures.allows(disclosure::participation))
    found.note("privacy: bytes, messages and samples are reported as "
               "0, because they would count the sampled clients");
}

} // namespace caps
