#include "runtime/recording/replay/run_extension.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/source_files.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace caps {

namespace {

/// Whether a longer run repeats the rates that the task's schedulers gave the
/// shorter one. They are told the length, so they need not.
bool keeps_task_schedules(const run_plan& shorter, const run_plan& longer) {
  auto agree = [](const schedule& a, const schedule& b, int64_t length) {
    for (int64_t i = 0; i < length; ++i)
      if (a.rate(1, i) != b.rate(1, i))
        return false;
    return true;
  };
  const auto& before = shorter.training;
  const auto& after = longer.training;
  if (const auto& inner = shorter.optimizers.inner;
      inner && inner->unit
      && !agree(*before.rates, *after.rates,
                schedule_units(shorter, *inner->unit)))
    return false;
  return !before.outer_optimizer || !before.outer_optimizer->rates
         || agree(*before.outer_optimizer->rates, *after.outer_optimizer->rates,
                  before.steps_total() / before.outer_period);
}

} // namespace

int64_t last_before_final_rounds(recording_file& file, const run_plan& plan) {
  const auto& e = plan.training;
  // Local-update protocols shorten or merge their last two rounds. Peers that
  // do not wait suspend failure detection for the last eight.
  auto rounds = e.communication.mode == communication_mode::sync ? 3 : 9;
  auto step = e.steps_total() - rounds * e.communication.schedule->round();
  query first{file, "SELECT min(sequence) FROM event WHERE node_step >= CASE "
                    "WHEN destination < ? THEN ? ELSE ? END"};
  first.bind(plan.scenario.nodes);
  // The local steps of federated clients say nothing about the round.
  first.bind(e.unit == progress_unit::round
               ? std::numeric_limits<int64_t>::max()
               : step);
  first.bind(step * plan.nodes.back().updates_per_step); // servers come last
  auto found = first.next() ? first.integer(0) : std::nullopt;
  return found ? *found - 1 : file.last();
}

std::vector<std::string>
take_length_settings(std::vector<std::string>& settings) {
  std::vector<std::string> result;
  for (auto& setting : std::exchange(settings, {})) {
    auto keys = assigned_values({setting});
    auto is_length = keys.size() == 1
                     && (keys.contains("training.steps")
                         || keys.contains("training.rounds"));
    (is_length ? result : settings).push_back(std::move(setting));
  }
  return result;
}

run_plan extended_plan(recording_file& file, const run_plan& plan,
                       const std::vector<std::string>& settings,
                       const components& registry) {
  auto path = file.path().string();
  auto is_federated = plan.scenario.unit() == progress_unit::round;
  auto length = is_federated ? &scenario::rounds : &scenario::steps;
  auto unit = is_federated ? "rounds" : "steps";
  if (plan.scenario.*length == 0)
    throw input_error(fmt::format(
      "--set training.{}: cannot extend {}, whose length was set by "
      "training.epochs; start a new run from its weights with model.init_from",
      unit, path));
  if (plan.scenario.privacy.target_epsilon > 0)
    throw input_error(fmt::format(
      "--set training.{}: cannot extend {}, because it has spent "
      "privacy.target_epsilon; set privacy.noise_multiplier in a run that may "
      "be extended",
      unit, path));
  auto loaded = parse_recorded_scenario(
    file.meta("scenario").value_or(""), path + " (scenario)", settings,
    with_sources_of(registry, plan.scenario));
  if (loaded.scenario.*length < plan.scenario.*length)
    throw input_error(fmt::format(
      "--set training.{0}: cannot shorten {1}; use at least its {2} {0}", unit,
      path, plan.scenario.*length));
  auto result = make_plan(std::move(loaded));
  if (!keeps_task_schedules(plan, result))
    throw input_error(fmt::format(
      "--set training.{}: cannot extend {}, because the task's scheduler "
      "depends on the length of the run; start a new run from its weights with "
      "model.init_from",
      unit, path));
  result.changes = plan.changes;
  return result;
}

} // namespace caps
