// Lets `resume` and `fork` make a recorded run longer. The result must equal a
// run that had the new length from the start. So it continues from before the
// original's final rounds, and is refused if the length affects the learning
// rates or the privacy noise.

#include "runtime/recording/replay/run_extension.hpp"

#include "actors/node/privacy_config.hpp"
#include "messages/base/errors.hpp"
#include "runtime/engine/planning/client_independence.hpp"
#include "runtime/engine/planning/optimizer_plan.hpp"
#include "runtime/engine/planning/scenario_change.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/replay/fork.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace caps {

namespace {

/// Whether the task's schedulers give the longer run the same hyperparameters
/// as the shorter one, up to its end. They receive the run's length, so the
/// values may differ, as with cosine decay.
bool keeps_task_schedules(const run_plan& shorter, const run_plan& longer) {
  auto agree
    = [](const schedule& first, const schedule& second, int64_t length) {
        for (int64_t i = 0; i < length; ++i)
          if (!first.agrees_with(i, second, i))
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

bool varies_with_duration(const std::optional<schedule>& rates) {
  if (!rates || rates->unit() != schedule_unit::percent)
    return false;
  for (int64_t percent = 1; percent < percent_per_run; ++percent)
    if (!rates->agrees_with(percent, *rates, 0))
      return true;
  return false;
}

/// Returns why the longer run may have had other learning rates in the recorded
/// steps, which forbids the extension. Empty if the rates are the same.
std::string_view schedule_obstacle(recording_file& file,
                                   const run_plan& shorter,
                                   const run_plan& longer) {
  const auto& training = shorter.training;
  if (!training.times.has_duration()) {
    if (!keeps_task_schedules(shorter, longer))
      return "the task's scheduler depends on the length of the run";
    auto spans_run
      = shorter.scenario.lr_schedule.factory()->make().spans_run()
        || (shorter.changes && shorter.changes->has_schedule_spanning_run());
    if (spans_run && training.steps_total() != longer.training.steps_total())
      return "lr_schedule decays over the length of the run, unless its length "
             "or step_size is set";
    return "";
  }
  if (training.times.duration == longer.training.times.duration)
    return "";
  if (varies_with_duration(training.rates)
      || (training.outer_optimizer
          && varies_with_duration(training.outer_optimizer->rates)))
    return "its learning rate follows the fraction of the duration";
  // A fork's schedule may count percent of the duration.
  for (const auto& change : changes_of(file))
    if (changes_tables(change.settings, {"lr_schedule"}))
      return "a fork has changed its learning rate schedule";
  return "";
}

/// Returns the key of [training] that sets the length.
std::string_view length_key_of(const scenario& settings) {
  if (settings.duration.count() > 0)
    return "duration";
  return settings.rounds > 0  ? "rounds"
         : settings.steps > 0 ? "steps"
                              : "epochs";
}

} // namespace

int64_t last_before_final_rounds(recording_file& file, const run_plan& plan) {
  const auto& training = plan.training;
  if (training.times.has_duration())
    return last_before_stop(file);
  // The nodes behave differently near the end of a run. Local-update protocols
  // shorten or merge their last two rounds, and peers that do not wait suspend
  // failure detection for the last eight. Stay one round clear of that.
  auto rounds = training.communication.mode == communication_mode::sync ? 3 : 9;
  auto step = training.steps_total()
              - rounds * training.communication.schedule->round();
  query first{file, "SELECT min(sequence) FROM event WHERE node_step >= CASE "
                    "WHEN destination < ? THEN ? ELSE ? END"};
  first.bind(plan.scenario.nodes);
  // The local steps of federated clients say nothing about the round.
  first.bind(training.unit == progress_unit::round
               ? std::numeric_limits<int64_t>::max()
               : step);
  first.bind(step * plan.nodes.back().updates_per_step); // servers come last
  auto found = first.first_integer();
  return found ? *found - 1 : file.last();
}

std::vector<std::string>
take_length_settings(std::vector<std::string>& settings) {
  std::vector<std::string> result;
  for (auto& setting : std::exchange(settings, {})) {
    auto keys = assigned_values({setting});
    auto is_length
      = keys.size() == 1
        && (keys.contains("training.steps") || keys.contains("training.rounds")
            || keys.contains("training.duration"));
    (is_length ? result : settings).push_back(std::move(setting));
  }
  return result;
}

run_plan extended_plan(recording_file& file, const run_plan& plan,
                       const std::vector<std::string>& settings,
                       const components& registry) {
  auto path = file.path().string();
  const auto& before = plan.scenario;
  auto unit = length_key_of(before);
  auto key = fmt::format("training.{}", unit);
  auto start_anew = "start a new run from its weights with model.init_from";
  for (const auto& [given, value] : assigned_values(settings))
    if (given != key)
      throw input_error(fmt::format(
        "--set {}: cannot extend {}, whose length was set by {}; {}", given,
        path, key, unit == "epochs" ? start_anew : "raise that key"));
  if (before.privacy.target_epsilon > 0)
    throw input_error(fmt::format(
      "--set {}: cannot extend {}, because it has spent "
      "privacy.target_epsilon; set privacy.noise_multiplier in a run that may "
      "be extended",
      key, path));
  auto loaded
    = parse_recorded_scenario(to_toml(before), path + " (scenario)", settings,
                              with_sources_of(registry, before));
  if (const auto& after = loaded.scenario; after.steps < before.steps
                                           || after.rounds < before.rounds
                                           || after.duration < before.duration)
    throw input_error(fmt::format(
      "--set {}: cannot shorten {}; use at least its {}", key, path,
      unit == "duration"
        ? to_text(before.duration)
        : fmt::format("{} {}", std::max(before.steps, before.rounds), unit)));
  auto result = make_plan(std::move(loaded));
  result.training.communication.condensed_ring
    = plan.training.communication.condensed_ring;
  if (plan.training.privacy && !plan.training.privacy->awaits_all_clients)
    allow_missing_clients(result);
  if (auto reason = schedule_obstacle(file, plan, result); !reason.empty())
    throw input_error(fmt::format("--set {}: cannot extend {}, because {}; {}",
                                  key, path, reason, start_anew));
  // A fork's changes hold the task's schedule, which ends with the old length,
  // so plan them again.
  return with_changes(std::move(result), changes_of(file), registry);
}

} // namespace caps
