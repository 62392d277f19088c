// Checks a finished plan. Nothing here changes what a run computes.

#include "runtime/engine/planning/plan_checks.hpp"

#include "models/data/private_data.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/engine/planning/compression_checks.hpp"
#include "runtime/engine/planning/compute_plan.hpp"
#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/data_metadata.hpp"
#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/engine/planning/metric_probe.hpp"
#include "runtime/engine/planning/objective_bias.hpp"
#include "runtime/engine/planning/optimizer_plan.hpp"
#include "runtime/engine/planning/privacy_plan.hpp"
#include "runtime/engine/planning/result_plan.hpp"
#include "runtime/engine/planning/run_length.hpp"
#include "runtime/engine/planning/target_plan.hpp"
#include "runtime/os/this_process.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

namespace caps {

namespace {

/// Lets the protocol refuse any node's neighbors or learning rate.
void check_protocol(const run_plan& plan, const source_map& locations) {
  auto learning_rate = locations.locate("optimizer", [&] {
    return plan.training.optimizer
      ->make(plan.describe_model().layout, at::kFloat)
      ->learning_rate();
  });
  auto check = [&](const node_config& node, double rate) {
    auto setting = setting_of(plan, node, rate);
    setting.steps
      = plan.training.steps_total(); // refuse nothing by an estimate
    plan.training.protocol->check(setting);
  };
  locations.locate("protocol", [&] {
    for (const auto& node : plan.nodes)
      check(node, learning_rate);
  });
  // All nodes share the schedule, whose minimum is at the start or the end.
  locations.locate("lr_schedule", [&] {
    const auto& rates = *plan.training.rates;
    auto has_end = !plan.training.times.has_duration()
                   || rates.unit() == schedule_unit::percent;
    int64_t last = has_end ? schedule_units(plan, rates.unit()) - 1 : 0;
    for (auto position : {int64_t{0}, last})
      check(plan.nodes.front(), rates.rate(learning_rate, position));
  });
}

/// Warns if the data partition gives a class to no node.
void warn_of_unassigned_classes(const run_plan& plan, findings& found) {
  const auto& data = *plan.data.train;
  if (data.labels().empty())
    return;
  auto unassigned = class_histogram(data, all_samples(data.size()));
  for (auto i : plan.validation_samples)
    --unassigned[static_cast<size_t>(data.labels()[static_cast<size_t>(i)])];
  for (const auto& shard : plan.node_shards)
    for (auto i : shard)
      unassigned[static_cast<size_t>(data.labels()[static_cast<size_t>(i)])]
        = 0;
  std::vector<size_t> classes;
  for (size_t label = 0; label < unassigned.size(); ++label)
    if (unassigned[label] > 0)
      classes.push_back(label);
  if (!classes.empty())
    found.warn_of_data(
      fmt::format("partition '{}' assigns the classes {} to no node",
                  plan.scenario.partition.name(), fmt::join(classes, ", ")));
}

/// Unlike a linear model, an MLP needs a learning rate that suits the unit of
/// its targets. Estimates their magnitude from evenly spaced samples.
void note_large_targets(const run_plan& plan, findings& found) {
  constexpr int64_t probes_max = 64;
  constexpr double magnitude_max = 30;
  auto source = probe_data(plan.data);
  const auto& data = *source;
  if (!plan.scenario.task.python.empty() || plan.scenario.model.name() != "mlp"
      || data.shape().classes > 0)
    return;
  std::vector<int64_t> probes;
  for (int64_t i = 0; i < data.size(); i += data.size() / probes_max + 1)
    probes.push_back(i);
  auto magnitude
    = data.gather(probes, at::kDouble).target.abs().mean().item().toDouble();
  if (magnitude > magnitude_max)
    found.note(fmt::format(
      "the regression targets have a magnitude of about {:.3g} and are not "
      "standardized; if mlp does not converge, rescale them or tune "
      "optimizer.lr",
      magnitude));
}

void check_data(const run_plan& plan, findings& found) {
  for (const auto& warning : plan.data.warnings)
    found.warn_of_data(warning);
  for (const auto& note : plan.data.notes)
    found.note(note);
  warn_of_unassigned_classes(plan, found);
  note_large_targets(plan, found);
  note_inexact_epochs(plan, found);
  // Not an error: fine-tuning on other classes or features is legitimate.
  if (const auto& file = plan.scenario.init_from; !file.empty())
    if (auto mismatch = weights_mismatch(file, plan.data); !mismatch.empty())
      found.warn_of_data(mismatch);
}

void check_threads(const run_plan& plan, const source_map& locations,
                   findings& found) {
  auto requested = plan.scenario.intra_op_threads;
  auto warn = [&](const std::string& text) {
    found.warn(fmt::format("{}: intra_op_threads: is {}, but {}",
                           locations.location("intra_op_threads"), requested,
                           text));
  };
  if (requested != intra_op_threads())
    warn(fmt::format("this process uses {}", intra_op_threads()));
  else if (auto cores = available_cores(); std::cmp_greater(requested, cores))
    warn(fmt::format("the number of cores is {}", cores));
}

/// Asks the protocol for its own warnings, such as those of unstable settings.
void add_protocol_warnings(const run_plan& plan, findings& found) {
  const auto& training = plan.training;
  if (!plan.facts.has_model || training.is_timing_only)
    return;
  auto rule
    = training.optimizer->make(plan.describe_model().layout, at::kFloat);
  optimizer_setting optimizer{.is_from_task = plan.optimizers.inner.has_value(),
                              .is_outer_from_task
                              = plan.optimizers.outer.has_value()};
  // A delayed momentum is itself a remedy for staleness, so it counts as none.
  if (optimizer.is_from_task)
    optimizer.momentum = plan.optimizers.inner->sgd_momentum;
  else if (auto dynamics = rule->dynamics(); dynamics && dynamics->delay == 1)
    optimizer.momentum = dynamics->momentum;
  auto first = setting_of(plan, plan.nodes.front(), rule->learning_rate());
  for (const auto& text :
       training.protocol->scenario_warnings(first, optimizer))
    found.warn(text);
}

} // namespace

findings check_plan(const run_plan& plan, const source_map& locations) {
  check_clipping(plan, locations);
  check_protocol(plan, locations);
  check_private_run(plan, locations);
  check_metric_directions(plan, locations);
  check_evaluation_count(plan, locations);

  // The scenario is valid, so the remaining checks only warn or add notes.
  auto found = find_ineffective_keys(plan, locations);
  check_privacy_limits(plan, found);
  if (plan.facts.has_model)
    check_data(plan, found);
  check_personal_models(plan, found);
  check_target(plan, found);
  check_compute(plan, found);
  check_threads(plan, locations, found);
  check_objective(plan, found);
  warn_of_risky_compression(plan, locations, found);
  add_protocol_warnings(plan, found);
  return found;
}

} // namespace caps
