#include "runtime/recording/replay/run_extension.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/scenario/overrides.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace caps {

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
  auto loaded
    = parse_recorded_scenario(file.meta("scenario").value_or(""),
                              path + " (scenario)", settings, registry);
  if (loaded.scenario.*length < plan.scenario.*length)
    throw input_error(fmt::format(
      "--set training.{0}: cannot shorten {1}; use at least its {2} {0}", unit,
      path, plan.scenario.*length));
  auto result = make_plan(std::move(loaded));
  result.changes = plan.changes;
  return result;
}

} // namespace caps
