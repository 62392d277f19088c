// Plans [target]: the nodes train a small proxy model, while the simulation
// charges the time and traffic of a large target model. The projection scales
// each message of the proxy up to the size that it would have for the target.

#include "runtime/engine/planning/target_plan.hpp"

#include "actors/node/messaging/message_projection.hpp"
#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/core/group_sizes.hpp"
#include "models/compression/selection.hpp"
#include "models/tensor/parameter_slices.hpp"
#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/scenario/protocol_parts.hpp"
#include "runtime/scenario/target_reader.hpp"

#include <fmt/format.h>

#include <cmath>
#include <utility>

namespace caps {

namespace {

/// Pairs each server's slice of the proxy model with the slice that it would
/// hold of the target model.
std::map<node_id, message_projection::part>
pair_slices(const parameter_layout& proxy, const target_model& target,
            const server_plan& serving) {
  const auto& servers = serving.slices;
  if (servers.empty())
    return {};
  auto offsets = slice_boundaries(target.layout, std::ssize(servers),
                                  serving.whole_tensors && target.has_shapes);
  std::map<node_id, message_projection::part> result;
  for (size_t i = 0; i < servers.size(); ++i) {
    auto [offset, numel] = servers[i].part;
    result[servers[i].server]
      = {part_of(proxy, offset, numel),
         part_of(target.layout, offsets[i], offsets[i + 1] - offsets[i])};
  }
  return result;
}

/// Warns if the proxy model is so small that its messages are rounded to whole
/// elements noticeably. The projection keeps that relative error.
void check_proxy_size(const run_plan& plan, findings& found) {
  constexpr int64_t bucket_numel_min = 50;
  constexpr double error_max = 0.02;
  auto timing = plan.training.protocol->timing();
  auto numel = plan.model->layout().numel();
  if (numel % timing.buckets != 0 && numel < bucket_numel_min * timing.buckets)
    found.warn(fmt::format(
      "target: {} buckets cannot divide the proxy's {} parameters evenly, so "
      "projected times may be too long; use a proxy with at least {}",
      timing.buckets, numel, bucket_numel_min * timing.buckets));
  auto ratio = timing.selected_fraction
               * parts_of(plan.scenario).compression.selected_fraction;
  if (!(ratio > 0 && ratio < 1))
    return;
  if (!plan.training.servers.empty())
    numel = plan.training.servers.front().part.numel;
  numel /= timing.fragments;
  auto count = count_for_ratio(ratio, numel);
  auto deviation = std::abs(
    static_cast<double>(count) / (ratio * static_cast<double>(numel)) - 1);
  if (deviation > error_max)
    found.warn(fmt::format(
      "target: a message selects {} of {} elements of the proxy, so projected "
      "traffic is off by {:.0f} %; use a larger proxy",
      count, numel, 100 * deviation));
}

} // namespace

void check_timing_only(const scenario& scenario, const task_description& model,
                       const source_map& locations) {
  auto refuse_if = [&](bool conflicts, std::string_view what) {
    locations.refuse_if(
      conflicts, "target.timing_only",
      fmt::format(
        "computes no gradients, but {}; set it to false to train the proxy",
        what));
  };
  refuse_if(!parts_of(scenario).compression.fixed_size,
            "the sizes of the messages of protocol.compressor depend on their "
            "values (if not, declare `fixed_size = True` in its Python class, "
            "or `fixed_size` in C++)");
  refuse_if(scenario.stopping.is_enabled(), "[stopping] depends on the loss");
  refuse_if(scenario.validation > 0 || scenario.folds > 0
              || scenario.evaluation_per_client
              || scenario.evaluation_metric != "auto",
            "data.validation, data.folds, evaluation.per_client and "
            "evaluation.metric need a trained model");
  refuse_if(scenario.checkpoint_every.count > 0 || scenario.checkpoint_best,
            "[checkpoint] needs a trained model");
  refuse_if(model.has_custom_step, "the task defines its own step");
}

target_plan plan_target(const scenario& scenario, const task_plan& task,
                        const server_plan& serving,
                        const source_map& locations) {
  if (!scenario.target.is_set())
    return {};
  const auto& protocol = *scenario.protocol.factory();
  auto parts = parts_of(scenario);
  const auto& compression = parts.compression;
  return locations.locate("target", [&] {
    if (scenario.clock != "virtual")
      throw input_error(
        "target: needs the virtual clock in one process, because real links "
        "would carry only the proxy; remove [target], or clock.kind = "
        "\"real\", --clock real, --processes and --hosts");
    auto target
      = std::make_shared<const target_model>(make_target(scenario.target));
    if (compression.needs_shapes && !target->has_shapes)
      throw input_error(
        "target: the message size of protocol.compressor depends on the matrix "
        "shapes; set target.config, python or shapes instead of parameters");
    // A robust rule makes the ring gather each fragment's compressed messages,
    // and `message_projection` does not know the shapes within a fragment.
    if (protocol.timing().fragments > 1 && compression.needs_shapes
        && !parts.aggregation.is_mean())
      throw input_error(
        "target: cannot project the PowerSGD factors of fragments under robust "
        "aggregation; set protocol.aggregation = \"mean\", or use another "
        "compressor");
    auto sizes = group_field_sizes();
    for (auto& size : protocol.field_sizes())
      sizes.push_back(std::move(size));
    auto projection = std::make_shared<message_projection>(
      task.layout(), to_element_type(task.dtype), *target,
      pair_slices(task.layout(), *target, serving), std::move(sizes));
    return target_plan{std::move(target), std::move(projection)};
  });
}

void check_target(const run_plan& plan, findings& found) {
  if (!plan.training.target)
    return;
  check_proxy_size(plan, found);
  const auto& protocol = *plan.training.protocol;
  if (plan.training.is_timing_only && !protocol.data_independent())
    found.warn(
      "target.timing_only: gradients are random and losses are 0, so the "
      "prediction is wrong if the messages or decisions of your protocol "
      "depend on their values; if they do not, "
      + how_to_declare(plan.scenario, "data_independent"));
  // A protocol sizes its fragments without knowing the task's outer optimizer.
  if (plan.optimizers.outer && protocol.timing().fragments > 1)
    found.note(
      "target: Task.outer_optimizer needs fragments of whole tensors, which "
      "may keep the proxy's proportions; use a proxy with the target's layers");
  // The projection scales the proxy's shared parameters up to the whole target,
  // so it cannot leave a part of the target out.
  if (plan.describe_model().personal)
    found.note(
      "target: personal tensors do not shrink the projected messages; describe "
      "only the shared tensors in [target], and set compute.flops");
  if (!parts_of(plan.scenario).compression.fixed_size)
    found.note("target: the compressor is assumed to send the same "
               "fraction of the target as of the proxy");
}

} // namespace caps
