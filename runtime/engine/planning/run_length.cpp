// Estimates from a plan how a run's length (steps, or federated rounds) relates
// to its time, for two purposes:
// - to predict the steps and evaluations of a run whose duration or evaluation
//   interval is a time;
// - to replace a long run with a few short ones and extrapolate its totals.
//   That needs `target.timing_only`, which simulates only the time and traffic
//   of a large model, the target.

#include "runtime/engine/planning/run_length.hpp"

#include "actors/node/node_context.hpp"
#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/key_checks.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <functional>
#include <numeric>

namespace caps {

namespace {

/// A run with fewer events takes seconds, and is simulated in full by default.
constexpr double full_run_events_max = 5e5;
/// The events that all short runs of an extrapolation should take together.
constexpr double extrapolation_events = 1e5;

round_cost cost_of(const run_plan& plan, const node_config& node) {
  return plan.training.protocol->cost(
    setting_of(plan, node, /*learning_rate=*/0));
}

/// Returns the periods that a run needs to reach its steady state. A period is
/// the length after which its pattern of messages repeats. Communication that
/// overlaps later steps takes some rounds to queue up.
int64_t warm_up_periods(const run_plan& plan) {
  auto overlaps
    = plan.training.protocol->timing().overlaps_steps
      || plan.training.communication.mode != communication_mode::sync;
  return overlaps ? 2 : 0;
}

/// Names what may make later rounds differ from the first; empty if nothing.
std::string_view source_of_change(const run_plan& plan) {
  const auto& scenario = plan.scenario;
  if (!scenario.faults.empty() || plan.training.availability
      || plan.training.communication.loses_messages)
    return "faults, an availability trace or message loss";
  auto has_trace = [](const node_config& node) {
    return !node.compute.trace.empty()
           || std::ranges::any_of(node.links, [](const auto& link) {
                return !link.second.trace.empty();
              });
  };
  if (std::ranges::any_of(plan.nodes, has_trace))
    return "a trace of times";
  if (auto key = plan.training.protocol->timing().unsteady_key; !key.empty())
    return key;
  return plan.training.privacy ? "a privacy budget" : "";
}

/// Approximates the mean of a normally distributed time that is clamped at 0,
/// in seconds. Even for a mean of 0, it is deviation / sqrt(2 pi), about 0.4
/// deviations.
double clamped_mean_seconds(std::chrono::duration<double> mean,
                            std::chrono::duration<double> deviation) {
  return std::max(mean.count(), 0.4 * deviation.count());
}

/// @param batches the mean number of mini-batches in a step
double modeled_step_seconds(const compute_model& compute, double batches) {
  auto computing
    = batches * clamped_mean_seconds(compute.step_time, compute.step_time_std);
  if (compute.trace_times) {
    std::chrono::duration<double> sum{0};
    for (auto step_time : *compute.trace_times)
      sum += step_time;
    computing = sum.count() / static_cast<double>(compute.trace_times->size());
  }
  return computing * compute.slowdown
         + clamped_mean_seconds(compute.delay, compute.delay_std);
}

/// Returns the steps, or a client's uploads, per second of computation. Here
/// and below, "unhindered" means that the node never waits for a message.
double unhindered_rate(const scenario& scenario, const data_plan& samples,
                       const training_config& training,
                       const node_config& node) {
  constexpr double clock_resolution = 1e-9;
  auto batches
    = has_known_epochs(samples) && !node.shard.empty()
        ? batches_per_pass(scenario, samples, training.sampling, node.id)
        : training.accumulation_steps;
  auto steps_per_pass = (batches - 1) / training.accumulation_steps + 1;
  auto seconds = modeled_step_seconds(node.compute,
                                      static_cast<double>(batches)
                                        / static_cast<double>(steps_per_pass));
  if (seconds < clock_resolution && training.times.has_duration()
      && scenario.clock == "virtual")
    throw input_error(
      fmt::format("training.duration: the steps of node {} take no simulated "
                  "time, so the run might never end; raise its "
                  "compute.step_time",
                  node.id));
  if (auto rounds = training.protocol->servers().rounds)
    seconds *= static_cast<double>(rounds->local_steps_of(steps_per_pass));
  return 1 / std::max(seconds, clock_resolution);
}

int64_t nearest_length(double estimate) {
  return std::llround(
    std::clamp(estimate, 1.0, static_cast<double>(count_max)));
}

} // namespace

std::optional<double> estimate_step_rate(const scenario& scenario,
                                         const data_plan& samples,
                                         const training_config& training,
                                         const std::vector<node_config>& nodes,
                                         const source_map& locations) {
  if (!training.times.is_enabled())
    return std::nullopt;
  std::vector<double> rates;
  locations.locate("training.duration", [&] {
    for (const auto& node : nodes)
      if (node.duties.has_data)
        rates.push_back(unhindered_rate(scenario, samples, training, node));
  });
  // If only some clients train at a time, assume that the fastest do.
  std::ranges::sort(rates, std::greater{});
  auto count = scenario.nodes;
  auto rounds
    = training.protocol->servers().rounds.value_or(federated_rounds{});
  rates.resize(
    static_cast<size_t>(std::min(count, rounds.concurrency_of(count))));
  return std::accumulate(rates.begin(), rates.end(), 0.0)
         / static_cast<double>(rounds.uploads_of(count));
}

void check_evaluation_count(const run_plan& plan, const source_map& locations) {
  const auto& times = plan.training.times;
  if (!times.has_interval())
    return;
  constexpr int64_t evaluations_max = 1'000'000;
  if (plan.scenario.clock == "real" && !times.has_duration()) {
    if (times.interval < std::chrono::milliseconds{1})
      locations.refuse("evaluation.every",
                       "is too short for the real clock; use at least \"1ms\"");
  } else if (auto count = estimated_positions(plan); count > evaluations_max) {
    locations.refuse(
      "evaluation.every",
      fmt::format(
        "gives {} evaluations, but the limit is {}; use a longer interval",
        count, evaluations_max));
  }
}

double unhindered_seconds(const run_plan& plan, const node_config& node) {
  return 1 / unhindered_rate(plan.scenario, plan, plan.training, node);
}

int64_t estimated_steps(const run_plan& plan) {
  const auto& times = plan.training.times;
  if (!times.has_duration() || !plan.facts.step_rate)
    return plan.training.steps_total();
  return nearest_length(*plan.facts.step_rate * to_seconds(times.duration));
}

int64_t estimated_positions(const run_plan& plan) {
  const auto& times = plan.training.times;
  if (!times.has_interval())
    return (estimated_steps(plan) - 1) / plan.training.steps_per_unit() + 1;
  if (times.has_duration())
    return times.intervals_begun(times.duration);
  return nearest_length(static_cast<double>(estimated_steps(plan))
                        / plan.facts.step_rate.value()
                        / to_seconds(times.interval));
}

int64_t most_steps(const run_plan& plan) {
  const auto& training = plan.training;
  if (!training.times.has_duration() || !plan.facts.has_model
      || !training.servers.empty() || plan.scenario.clock != "virtual")
    return training.steps_total();
  double rate = 0;
  for (const auto& peer : plan.nodes)
    rate = std::max(rate, unhindered_rate(plan.scenario, plan, training, peer));
  return nearest_length(rate * to_seconds(training.times.duration));
}

int64_t period_of(const run_plan& plan) {
  if (plan.facts.rounds)
    return 1;
  const auto& schedule = plan.training.communication.schedule;
  // A schedule's round is a multiple of the local steps.
  return std::max({plan.facts.outline.local_steps,
                   schedule ? schedule->round() : 1,
                   cost_of(plan, plan.nodes.front()).steps});
}

double events_per_step(const run_plan& plan) {
  auto nodes = plan.scenario.nodes;
  if (const auto& rounds = plan.facts.rounds) {
    // Each client of a round takes its local steps, plus one message in each
    // direction.
    auto pass = steps_in_pass(plan.scenario, plan, plan.training, /*node=*/0);
    return static_cast<double>(rounds->uploads_of(nodes))
           * static_cast<double>(rounds->local_steps_of(pass) + 2);
  }
  auto result = static_cast<double>(nodes);
  for (const auto& node : plan.nodes) {
    auto cost = cost_of(plan, node);
    result += cost.messages / static_cast<double>(cost.steps);
  }
  return result;
}

run_plan with_length(run_plan plan, int64_t length) {
  auto& training = plan.training;
  if (training.unit == progress_unit::epoch)
    training.unit = progress_unit::step;
  training.steps = length;
  training.times = {};
  plan.scenario.evaluation_every = {.count = 1};
  training.evaluation_intervals = {length};
  auto states_step_time = plan.facts.outline.states_step_time;
  plan.facts = derive_facts(plan.scenario, training);
  plan.facts.outline.states_step_time = states_step_time;
  return plan;
}

std::optional<extrapolation_plan> choose_lengths(const run_plan& plan,
                                                 int64_t full_length,
                                                 int64_t count, double events) {
  auto period = period_of(plan);
  // The runs take 1, 2, ..., `count` intervals of `periods` periods each.
  auto intervals = count * (count + 1) / 2;
  auto affordable = static_cast<int64_t>(events / events_per_step(plan));
  auto periods = std::min(std::max<int64_t>(1, affordable / intervals / period),
                          full_length / 2 / intervals / period);
  if (periods == 0)
    return std::nullopt;
  extrapolation_plan result{full_length, {}};
  // All runs have the same warm-up and the same incomplete last period, so
  // these cancel in the differences between runs.
  auto start = warm_up_periods(plan) * period + full_length % period;
  for (int64_t i = 1; i <= count; ++i)
    result.lengths.push_back(start + i * periods * period);
  return result;
}

run_plan shortened_for_extrapolation(run_plan plan,
                                     const source_map& locations) {
  const auto& target = plan.scenario.target;
  if (!target.timing_only || target.extrapolate == "never")
    return plan;
  auto full_length = plan.training.steps_total();
  auto events = events_per_step(plan);
  auto obstacle = plan.training.unit == progress_unit::epoch
                    ? "epochs instead of training.steps"
                    : source_of_change(plan);
  if (const auto& times = plan.training.times; times.is_enabled())
    obstacle
      = times.has_duration() ? "training.duration" : "evaluations by time";
  if (target.extrapolate == "auto"
      && (events * static_cast<double>(full_length) <= full_run_events_max
          || !obstacle.empty() || !plan.training.protocol->uniform_rounds()))
    return plan;
  if (!obstacle.empty())
    locations.refuse(
      "target.extrapolate",
      fmt::format("cannot extrapolate a run with {}; remove this key",
                  obstacle));
  // Five runs estimate the spread better than three, but need at least 1 + 2 +
  // 3 + 4 + 5 = 15 periods.
  auto periods = std::min(extrapolation_events / events,
                          static_cast<double>(full_length / 2))
                 / static_cast<double>(period_of(plan));
  auto chosen = choose_lengths(plan, full_length, periods >= 15 ? 5 : 3,
                               extrapolation_events);
  if (!chosen)
    return plan;
  // The plan becomes the first short run. The others are simulated from it.
  plan = with_length(std::move(plan), chosen->lengths.front());
  plan.facts.outline.target_note
    += fmt::format(" The totals of {} {} are extrapolated from runs of {}; all "
                   "other results are those of the first.",
                   full_length, unit_plural(plan.training.unit),
                   fmt::join(chosen->lengths, ", "));
  plan.facts.extrapolation = std::move(chosen);
  return plan;
}

} // namespace caps
