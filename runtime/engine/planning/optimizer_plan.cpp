// A planning step: lets the optimizers and schedulers of a Python task replace
// those of the scenario, or refuses the combination. The inner optimizer takes
// the nodes' local steps, and the outer one takes a step per round, as in
// DiLoCo. An optimizer's `unit` is set only if it has a scheduler. Also checks
// the schedule's unit and gradient clipping, for any task.

#include "runtime/engine/planning/optimizer_plan.hpp"

#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/engine/planning/node_plan.hpp"
#include "runtime/scenario/protocol_parts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

[[noreturn]] void throw_task_conflict(const source_map& locations,
                                      const std::string& key,
                                      std::string_view field) {
  locations.refuse(
    key, fmt::format("conflicts with Task.{}; remove one of the two", field));
}

/// Resets a table that a field of the task replaces. As with unused keys, that
/// is an error unless the task was selected with higher precedence.
template <class Factory>
void replace_table(const std::string& table, component<Factory>& choice,
                   std::string_view field, source_map& locations) {
  for (const auto& key : locations.changed_in(table)) {
    if (key == "optimizer.lr_scale")
      continue;
    if (!locations.overrides_key("task.python", key))
      throw_task_conflict(locations, key, field);
    locations.warn(key,
                   fmt::format("has no effect: Task.{} replaces it", field));
  }
  choice.reset();
}

/// Refuses several servers for an optimizer that must see all tensors at once.
void require_one_slice(const scenario& scenario, const task_optimizer& source,
                       const source_map& locations) {
  if (source.couples_tensors
      && scenario.protocol.factory()->servers().servers > 1)
    throw input_error(fmt::format(
      "{}: the task's {} computes statistics over all tensors, but each server "
      "has only some; set protocol.servers = 1",
      locations.location("protocol.servers"), source.name));
}

/// Returns an optimizer whose scheduler steps once per percent of the duration,
/// or nothing if neither the run nor the scheduler goes by time.
/// @throws input_error if only one of them does
std::optional<scheduled_optimizer>
scheduled_by_time(const task_optimizer& source, std::string_view field,
                  const time_plan& times) {
  auto counts_percent = source.unit == schedule_unit::percent;
  if (!times.has_duration()) {
    if (counts_percent)
      throw input_error(
        "Task.scheduler_interval: counts percent of "
        "training.duration, which is not set; set it, or use \"step\"");
    return std::nullopt;
  }
  if (source.unit && !counts_percent)
    throw input_error(fmt::format(
      "Task.{}: cannot follow training.duration, whose number of steps is "
      "unknown; set scheduler_interval=\"percent\" to step it 100 times, and "
      "derive all its lengths from its argument `steps`",
      field));
  return source.for_length(percent_per_run);
}

/// Refuses a protocol or model with which the task's optimizer cannot work.
void check_inner(const scenario& scenario, const task_plan& task,
                 const exchange_plan& communication,
                 const source_map& locations) {
  const auto& inner = *task.optimizers.inner;
  const auto& protocol = *scenario.protocol.factory();
  if (!protocol.uses(communication).optimizer)
    throw input_error(fmt::format(
      "{}: Task.optimizer: {} applies no optimizer; remove it, or use another "
      "protocol",
      locations.location("task.python"), scenario.protocol.name()));
  // Unless the workers apply this optimizer, each server does, to its slice.
  if (!protocol.servers().workers_update)
    require_one_slice(scenario, inner, locations);
  if (inner.couples_tensors && task.describe_model().personal)
    throw input_error(fmt::format(
      "{}: the task's {} computes statistics over all tensors, but personal "
      "parameters have an optimizer of their own; use another optimizer, or "
      "clip with training.max_grad_norm",
      locations.location("model.tensors"), inner.name));
}

/// Returns the task's outer optimizer, which replaces that of the protocol.
scheduled_optimizer plan_outer(const scenario& scenario,
                               const task_optimizer& outer,
                               const training_length& length,
                               const source_map& locations) {
  const auto& protocol = *scenario.protocol.factory();
  if (!protocol.outer_optimizer_vectors())
    throw input_error(fmt::format(
      "{}: Task.outer_optimizer: {} has no outer optimizer; remove it, or use "
      "a protocol such as diloco or fedavg; your own needs an optimizer named "
      "\"outer\"",
      locations.location("task.python"), scenario.protocol.name()));
  for (const auto& own : parts_of(scenario).optimizers)
    for (const auto& key : own.keys)
      if (own.is_outer && locations.changes("protocol." + key))
        throw_task_conflict(locations, "protocol." + key, "outer_optimizer");
  require_one_slice(scenario, outer, locations);
  // The outer optimizer steps once per round, so its schedule counts rounds.
  auto steps = length.steps_total() * updates_per_step(scenario);
  auto period = protocol.local_steps();
  return locations.locate("task.python", [&] {
    if (auto timed = scheduled_by_time(outer, "outer_scheduler", length.times))
      return *timed;
    return outer.for_length((steps + period - 1) / period);
  });
}

void check_custom_step(const scenario& scenario, const source_map& locations) {
  if (scenario.protocol.factory()->needs_gradients())
    throw input_error(fmt::format(
      "{}: Task.step applies its optimizers itself, but {} exchanges or "
      "modifies gradients; use a protocol that exchanges weights, such as "
      "dsgd, local_sgd, diloco or fedavg",
      locations.location("protocol.name"), scenario.protocol.name()));
  // `Task.step` must accumulate, clip and autocast by itself if it needs to.
  for (const char* key : {"training.accumulation_steps",
                          "training.max_grad_norm", "task.autocast"})
    if (locations.changes(key))
      throw_task_conflict(locations, key, "step");
}

/// Refuses a schedule in percent without `training.duration`. With a duration,
/// refuses any other unit for a schedule that needs the run's length.
void check_schedule_unit(const scenario& scenario, const schedule& rates,
                         const time_plan& times, const source_map& locations) {
  auto is_by_time = rates.unit() == schedule_unit::percent;
  auto has_duration = times.has_duration();
  if (is_by_time && !has_duration)
    locations.refuse(
      "lr_schedule.unit",
      "the schedule counts percent of training.duration, which is not set; set "
      "it, or set lr_schedule.unit to \"step\" or \"epoch\"");
  if (has_duration && !is_by_time && rates.needs_length())
    locations.refuse(
      "lr_schedule.unit",
      fmt::format(
        "the {} schedule needs the length of the run, which training.duration "
        "gives only as a time; set lr_schedule.unit = \"percent\", with a "
        "warmup and a length that add up to 100",
        scenario.lr_schedule.name()));
}

} // namespace

void reset_replaced_tables(loaded_scenario& loaded,
                           const task_optimizers& of_task) {
  auto& [scenario, locations] = loaded;
  if (!of_task.inner)
    return;
  replace_table("optimizer", scenario.optimizer, "optimizer", locations);
  scenario.optimizer_groups = "[]";
  if (of_task.inner->unit)
    replace_table("lr_schedule", scenario.lr_schedule, "scheduler", locations);
}

optimizer_plan plan_optimizers(const scenario& scenario, const task_plan& task,
                               const training_length& length,
                               const exchange_plan& communication,
                               const source_map& locations) {
  auto units_of = [&](schedule_unit unit) {
    return schedule_units(scenario, length, communication, unit);
  };
  optimizer_plan result{.rule = scenario.optimizer.factory(),
                        .rates = locations.locate("lr_schedule", [&] {
                          return scenario.lr_schedule.factory()->make();
                        })};
  if (task.describe_model().has_custom_step)
    check_custom_step(scenario, locations);
  // The task's optimizer, and its scheduler if it has one, replace [optimizer]
  // and [lr_schedule].
  if (const auto& inner = task.optimizers.inner) {
    check_inner(scenario, task, communication, locations);
    auto [rule, rates] = locations.locate("task.python", [&] {
      if (auto timed = scheduled_by_time(*inner, "scheduler", length.times))
        return *timed;
      return inner->for_length(inner->unit ? units_of(*inner->unit) : 1);
    });
    result.rule = std::move(rule);
    if (rates)
      result.rates = std::move(*rates);
  }
  if (const auto& outer = task.optimizers.outer)
    result.outer = plan_outer(scenario, *outer, length, locations);
  check_schedule_unit(scenario, result.rates, length.times, locations);
  if (result.rates.spans_run())
    result.rates = result.rates.for_run_of(units_of(result.rates.unit()));
  // `optimizer.lr_scale` goes into the schedule, so that it also applies to the
  // task's own optimizer.
  if (auto scale = scenario.lr_scale; scale != 1) {
    auto rates = result.rates;
    result.rates
      = {rates.unit(), warm_up{},
         [=](int64_t position) { return rates.rate(scale, position); },
         rates.goals()};
    result.rates.may_amplify(rates.may_amplify());
  }
  return result;
}

int64_t schedule_units(const scenario& scenario, const training_length& length,
                       const exchange_plan& communication, schedule_unit unit) {
  auto steps = length.steps_total();
  // A server that applies each worker's gradient makes several updates per
  // step.
  if (length.steps == 0
      && !scenario.protocol.factory()->servers().workers_update)
    steps *= updates_per_step(scenario);
  switch (unit) {
    case schedule_unit::epoch:
      return (length.steps_total() + length.steps_per_epoch - 1)
             / length.steps_per_epoch;
    case schedule_unit::round:
      return std::max<int64_t>(1, steps / communication.schedule->round());
    case schedule_unit::percent:
      return percent_per_run;
    case schedule_unit::step:
      break;
  }
  return steps;
}

int64_t schedule_units(const run_plan& plan, schedule_unit unit) {
  return schedule_units(plan.scenario, plan.training,
                        plan.training.communication, unit);
}

void check_clipping(const run_plan& plan, const source_map& locations) {
  if (!plan.training.describe_model().personal)
    return;
  auto clipping = parts_of(plan.scenario).clipping;
  if (clipping && clipping->max_norm > 0)
    locations.refuse(
      "protocol." + clipping->key,
      "clips the averaged gradient, which omits the personal tensors; use "
      "training.max_grad_norm, which clips each node's whole gradient");
}

} // namespace caps
