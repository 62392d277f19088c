// Derives how long each node's computations take on the virtual clock, from
// [compute], [[node]], [devices] and [target]. With [target], the nodes train a
// small proxy model, but are charged the time of a large target model. Also
// counts tokens for reports.

#include "runtime/engine/planning/compute_plan.hpp"

#include "actors/network/network_topology.hpp"
#include "actors/node/messaging/message_projection.hpp"
#include "models/compression/external_compressor.hpp"
#include "models/optim/optimizer_size.hpp"
#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/engine/planning/step_probe.hpp"
#include "runtime/scenario/protocol_parts.hpp"
#include "runtime/scenario/target_reader.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

namespace caps {

namespace {

/// Limits a step time, so that sums of nanoseconds do not overflow.
constexpr double step_seconds_max = 1e5;
/// In bytes per second. A lower rate could overflow these sums too.
constexpr double memory_bandwidth_min = 1e6;

bool lacks_measurement(const compute_model& compute) {
  return compute.measure && compute.measured_step_time.count() == 0;
}

/// Returns the parameter count from which simulated times follow: that of the
/// target model if there is one, and otherwise that of the trained model.
double charged_parameters(const training_config& training) {
  const auto& target = training.target;
  return static_cast<double>(
    (target ? target->layout : training.layout()).numel());
}

compute_model::duration step_time_of(double seconds) {
  if (!(seconds <= step_seconds_max))
    throw input_error(
      fmt::format("a mini-batch would take {:.3g} s, but the limit is {:g} s; "
                  "check flops, target.flops_per_token, "
                  "target.tokens_per_step, mfu and peak_tflops, "
                  "which is in units of 10^12 FLOP/s",
                  seconds, step_seconds_max));
  return compute_model::duration{
    std::max<int64_t>(1, std::llround(seconds * 1e9))};
}

/// Returns the FLOPs of training on one token. Unless `target.flops_per_token`
/// has them, a forward pass takes 2 FLOPs per parameter, and a backward pass 4
/// (Kaplan et al., "Scaling laws for neural language models", 2020). A frozen
/// parameter needs no gradient of its own, which saves 2.
double flops_per_token(const scenario& scenario, double trained_parameters) {
  if (scenario.target.flops_per_token > 0)
    return scenario.target.flops_per_token;
  return 6 * trained_parameters
         + 4 * static_cast<double>(frozen_parameters(scenario.target));
}

double flops_per_batch(const scenario& scenario,
                       const training_config& training) {
  auto tokens = count_tokens(scenario, training);
  auto samples = scenario.batch_size > 0
                   ? scenario.batch_size
                   : std::ranges::max(training.shard_sizes);
  auto per_batch
    = tokens.per_batch + tokens.per_sample * static_cast<double>(samples);
  if (per_batch == 0)
    throw input_error(
      "peak_tflops needs the FLOPs of a mini-batch, but its "
      "tokens are unknown; set compute.flops or target.tokens_per_step");
  return flops_per_token(scenario, charged_parameters(training)) * per_batch;
}

/// Returns bytes per second.
double parse_work_rate(std::string_view key, const std::string& text) {
  auto result = parse_bandwidth(text);
  if (result < memory_bandwidth_min)
    throw input_error(
      fmt::format("{}: expected at least 1MB/s, found '{}'", key, text));
  return result;
}

/// Returns the seconds to charge per byte of the trained model, for work at
/// `rate` bytes per second. If the target model is 1,000 times larger than the
/// proxy model, each byte takes 1,000 times as long.
double seconds_per_byte(const scenario& scenario,
                        const training_config& training, double rate) {
  if (scenario.clock != "virtual")
    return 0;
  auto own = static_cast<double>(training.layout().numel());
  return charged_parameters(training) / std::max(1.0, own) / rate;
}

/// Returns the valid keys of `network.compression_rates`.
std::vector<std::string> compressor_names(const scenario& scenario) {
  std::set<std::string> names{charged_compressor(scenario)};
  auto compressors = all_stream_compressors();
  for (const auto& entry : compressors.entries())
    names.emplace(entry.name);
  for (const auto& entry : scenario.protocol.choices().entries())
    names.emplace(entry.factory()->timing().compressor);
  names.erase("");
  names.erase("none");
  return {names.begin(), names.end()};
}

void check_compression_rates(const scenario& scenario) {
  const auto& costs = scenario.network.costs;
  auto names = compressor_names(scenario);
  auto table = parse_toml("rates = " + costs.compression_rates, "scenario");
  for (const auto& [name, rate] : *table["rates"].as_table()) {
    auto key = fmt::format("network.compression_rates.{}", name.str());
    if (!std::ranges::contains(names, name.str()))
      throw input_error(
        fmt::format("{}: unknown compressor; known: {}", key, join(names)));
    if (!rate.is_string())
      throw input_error(fmt::format(
        "{}: expected a rate such as \"2GB/s\", found {}", key, found(rate)));
    parse_work_rate(key, rate.as_string()->get());
  }
}

/// Returns the bytes per second of the scenario's compressor.
double compression_rate(const scenario& scenario, const source_map& locations) {
  const auto& costs = scenario.network.costs;
  if (costs.name() == "ideal")
    return unlimited;
  locations.locate("network.compression_rates",
                   [&] { check_compression_rates(scenario); });
  auto text = costs.compression_rate(charged_compressor(scenario));
  return text.empty() ? unlimited : parse_bandwidth(text);
}

/// Warns if the host costs charge no time for the scenario's compressor,
/// because a comparison would then favor the methods that compress.
void warn_of_free_compression(const run_plan& plan, findings& found) {
  const auto& costs = plan.scenario.network.costs;
  if (costs.name() == "ideal" || plan.scenario.clock != "virtual")
    return;
  if (auto name = charged_compressor(plan.scenario);
      !name.empty() && costs.compression_rate(name).empty())
    found.warn(fmt::format(
      "the {} host costs have no time for compression by {}; set "
      "network.compression_rates.{} to its measured rate, or to \"unlimited\"",
      costs.name(), name, name));
}

/// Warns if the target model's training state exceeds the smallest GPU memory
/// of a node. Mixed precision needs as much as float32: 8 bytes per parameter
/// and 4 per vector of optimizer state (Rajbhandari et al., "ZeRO", 2020,
/// section 3.1).
void warn_of_device_memory(const run_plan& plan, findings& found) {
  auto memory_of = [](const node_config& node) {
    auto bytes = node.compute.memory_bytes();
    return bytes > 0 ? bytes : unlimited;
  };
  const auto& training = plan.training;
  const auto& node = *std::ranges::min_element(plan.nodes, {}, memory_of);
  if (!training.target || memory_of(node) == unlimited)
    return;
  double state_vectors = 0;
  if (const auto& own = plan.optimizers.inner; node.duties.applies_optimizer)
    state_vectors = own
                      ? own->state_vectors
                      : optimizer_vectors_of(*training.optimizer,
                                             training.describe_model().layout);
  auto per_parameter = 8 + 4 * std::round(state_vectors);
  auto needed
    = per_parameter * charged_parameters(training)
      + static_cast<double>(training.target->element_bytes
                            * frozen_parameters(plan.scenario.target));
  if (needed > memory_of(node))
    found.warn(
      fmt::format("target: the training state takes {:.0f} GB without "
                  "activations, at {:.0f} bytes per trained parameter, but "
                  "node {} has {:.0f} GB in {} x {}; raise compute.gpus",
                  needed / 1e9, per_parameter, node.id, memory_of(node) / 1e9,
                  node.compute.gpus, node.compute.gpu));
}

/// Validates the compute model of the table `key`, such as "node[2]". Then
/// derives its step time from FLOPs or a measurement, and its memory costs.
compute_model make_compute(compute_model compute, const std::string& key,
                           const scenario& scenario,
                           const training_config& training,
                           const source_map& locations) {
  locations.locate(key, [&] { compute.check(); });
  locations.locate(key + ".trace", [&] { compute.read_trace(); });
  compute.peak_tflops = compute.total_tflops();
  locations.locate(key + ".peak_tflops", [&] {
    if (compute.peak_tflops > 0 && training.model != nullptr)
      compute.step_time
        = step_time_of((compute.flops > 0 ? compute.flops
                                          : flops_per_batch(scenario, training))
                       / (compute.peak_tflops * 1e12 * compute.mfu));
  });
  if (compute.measure)
    compute.step_time = compute.measured_step_time;
  compute.seconds_per_byte = locations.locate(key + ".memory_bandwidth", [&] {
    return seconds_per_byte(
      scenario, training,
      parse_work_rate("memory_bandwidth", compute.memory_bandwidth));
  });
  return compute;
}

/// Times one gradient on this machine.
compute_model::duration measure_step_time(const scenario& scenario,
                                          const data_plan& samples,
                                          const training_config& training,
                                          const source_map& locations) {
  if (scenario.target.is_set())
    throw input_error("measure: would time the proxy, not the target; set "
                      "step_time or peak_tflops instead");
  if (!has_whole_samples(samples))
    throw input_error("measure: no node has the samples for a gradient of the "
                      "whole model; set step_time instead");
  // A scenario that a run has written must already hold the measured time.
  if (locations.recorded())
    throw input_error(
      "measure: the scenario of a recorded run cannot measure "
      "again, because a replay would differ; set step_time instead");
  auto tensors = probe_tensors(training);
  gradient_seconds(samples, training,
                   tensors); // a first call may load or compile code
  return step_time_of(gradient_seconds(samples, training, tensors));
}

/// Returns the models of the training nodes.
std::vector<compute_model> compute_models(const scenario& scenario,
                                          const training_config& training,
                                          const compute_model& common,
                                          const source_map& locations) {
  std::vector<compute_model> result(static_cast<size_t>(scenario.nodes),
                                    common);
  std::map<int64_t, size_t> entry_of_node;
  for (size_t i = 0; i < scenario.node_overrides.size(); ++i) {
    const auto& override = scenario.node_overrides[i];
    if (auto [known, is_new] = entry_of_node.emplace(override.id, i); !is_new)
      throw_duplicate_entry("node", fmt::format("node {}", override.id),
                            known->second, i, locations);
    if (override.id >= scenario.nodes)
      locations.fail_at(
        fmt::format("node[{}].id", i),
        fmt::format("node.id: there is no node {}, nodes are 0 to {}",
                    override.id, scenario.nodes - 1));
    result[static_cast<size_t>(override.id)]
      = make_compute(override.compute, fmt::format("node[{}]", i), scenario,
                     training, locations);
  }
  auto devices = locations.locate(
    "devices.file", [&] { return scenario.devices.read(scenario.nodes); });
  for (size_t i = 0; i < devices.speed.size(); ++i)
    if (devices.speed[i] > 0)
      result[i].slowdown /= devices.speed[i];
  // Stagger the start offsets of nodes that share a trace, a file of step
  // times.
  for (size_t i = 0; i < result.size(); ++i)
    if (result[i].trace_times && result[i].trace == scenario.compute.trace)
      result[i].trace_start = i * result[i].trace_times->size() / result.size();
  return result;
}

} // namespace

std::string charged_compressor(const scenario& scenario) {
  if (auto own = scenario.protocol.factory()->timing().compressor; !own.empty())
    return std::string{own};
  return parts_of(scenario).compressor;
}

bool measures_step_time(const scenario& scenario) {
  return scenario.clock == "virtual" && !scenario.protocol.factory()->program()
         && (lacks_measurement(scenario.compute)
             || std::ranges::any_of(scenario.node_overrides, lacks_measurement,
                                    &node_override::compute));
}

void resolve_step_time(scenario& scenario, const data_plan& samples,
                       const training_config& training,
                       const source_map& locations) {
  if (!measures_step_time(scenario))
    return;
  auto time = locations.locate("compute.measure", [&] {
    return measure_step_time(scenario, samples, training, locations);
  });
  auto save = [time](compute_model& compute) {
    if (lacks_measurement(compute))
      compute.measured_step_time = time;
  };
  save(scenario.compute);
  for (auto& own : scenario.node_overrides)
    save(own.compute);
}

std::vector<compute_model> plan_compute(const scenario& scenario,
                                        const training_config& training,
                                        const source_map& locations) {
  auto common
    = make_compute(scenario.compute, "compute", scenario, training, locations);
  auto result = compute_models(scenario, training, common, locations);
  // A server or a site computes no gradients, but the cost of its functions is
  // counted in them.
  auto serving = training.protocol->runs_functions() ? common : compute_model{};
  serving.seconds_per_byte = common.seconds_per_byte;
  result.resize(static_cast<size_t>(training.nodes), serving);
  // Memory passes and compression take time in proportion to the part of the
  // target model that a node stands for.
  auto compression = seconds_per_byte(scenario, training,
                                      compression_rate(scenario, locations));
  const auto& projection = training.projection;
  for (node_id id = 0; id < training.nodes; ++id) {
    auto& own = result[static_cast<size_t>(id)];
    auto share = projection ? projection->relative_share(id) : 1;
    own.seconds_per_byte *= share;
    own.seconds_per_compressed_byte = compression * share;
  }
  return result;
}

void check_compute(const run_plan& plan, findings& found) {
  warn_of_free_compression(plan, found);
  warn_of_device_memory(plan, found);
}

std::string_view step_time_source(const run_plan& plan) {
  if (plan.scenario.clock != "virtual")
    return "actual";
  std::set<std::string_view> sources;
  for (const auto& node : plan.nodes)
    if (node.duties.has_data)
      sources.insert(node.compute.source());
  if (sources.contains("default"))
    return "default";
  return sources.size() == 1 ? *sources.begin() : "mixed";
}

token_counts count_tokens(const scenario& scenario,
                          const training_config& training) {
  if (const auto& target = training.target)
    return {.per_batch = static_cast<double>(target->tokens_per_step)
                         / static_cast<double>(scenario.accumulation_steps)};
  auto shape = training.train_shape();
  // A Python task may count samples in any unit.
  if (shape.vocabulary == 0 || !scenario.task.python.empty())
    return {};
  return {.per_sample = static_cast<double>(shape.sample.front())};
}

bool models_throughput(const run_plan& plan) {
  auto source = step_time_source(plan);
  auto tokens = count_tokens(plan.scenario, plan.training);
  return (source != "default" && source != "actual") || plan.training.target
         || !plan.facts.has_model || !plan.training.network->is_ideal()
         || tokens.per_batch + tokens.per_sample > 0;
}

} // namespace caps
