// Implements `caps_runtime race`. A race is a pair of recorded events that a
// node could have received in the opposite order. Prints the races, and
// simulates the effect of reordering them.
// In the JSON output, "decided" means that a pair's order changes the state.

#include "runtime/experiments/analysis/analyze_races.hpp"

#include "runtime/os/interrupt.hpp"
#include "runtime/os/scratch_directory.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/debugger/position.hpp"
#include "runtime/recording/replay/calibrated_plan.hpp"
#include "runtime/recording/replay/fork.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/recording/replay/race.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/reporting/outputs/console.hpp"
#include "runtime/reporting/outputs/json_output.hpp"
#include "runtime/run/resource_estimate.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

namespace caps {

namespace {

/// Returns the mean of the first `count` values; `count` must be positive.
double mean(const std::vector<double>& values, size_t count) {
  auto end = values.begin() + static_cast<ptrdiff_t>(count);
  return std::accumulate(values.begin(), end, 0.0) / static_cast<double>(count);
}

json_object event_of(const event_row& event) {
  return {{"sequence", event.sequence},
          {"kind", event.kind},
          {"source", event.source},
          {"step", event.step}};
}

struct analyzed_race {
  race pair;
  /// Set if the reordered execution was simulated.
  std::optional<race_outcome> outcome;
};

json_object json_of(const analyzed_race& race) {
  json_object result{{"first", event_of(race.pair.first)},
                     {"second", event_of(race.pair.second)},
                     {"decided", race.pair.changes_state},
                     {"parameters_apart", race.pair.weight_distance}};
  if (race.outcome)
    result["losses"] = {{"recorded", race.outcome->recorded},
                        {"swapped", race.outcome->swapped}};
  return result;
}

std::string text_of(const event_row& event) {
  auto description
    = event.source == event.destination
        ? event.kind
        : fmt::format("{} from node {}", event.kind, event.source);
  return fmt::format("{:>8} {:26}", event.sequence, description);
}

std::string text_of(const analyzed_race& race) {
  if (!race.outcome)
    return {};
  const auto& [recorded, swapped] = *race.outcome;
  auto compared = std::min(recorded.size(), swapped.size());
  if (compared == 0)
    return "no gradient follows";
  return fmt::format("{:9} {:9.6f} {:9.6f} {:9.6f} {:9.6f}", compared,
                     recorded[compared - 1], swapped[compared - 1],
                     mean(recorded, compared), mean(swapped, compared));
}

void print_races(const race_window& window,
                 const std::vector<analyzed_race>& races,
                 size_t state_changes) {
  print("node {}, last {} events up to event {}: {} pairs could have been "
        "reordered, {} of them change the node's state\n",
        window.node, window.events, window.until, races.size(), state_changes);
  if (state_changes == 0)
    return;
  print("{:35} {:35} {:>10} {:>9} {:>19} {:>19}\n", "", "", "parameters",
        "gradients", "final loss", "mean loss");
  print("{:35} {:35} {:>10} {:>9} {:>9} {:>9} {:>9} {:>9}\n", "   event first",
        "   event second", "apart", "later", "recorded", "swapped", "recorded",
        "swapped");
  for (const auto& entry : races)
    if (entry.pair.changes_state)
      print("{} {} {:10.4g} {}\n", text_of(entry.pair.first),
            text_of(entry.pair.second), entry.pair.weight_distance,
            text_of(entry));
}

} // namespace

exit_code analyze_races(const race_options& options,
                        const components& registry) {
  run_settings settings;
  settings.threads = options.thread_count();
  settings.interrupted = &watch_interrupts();
  ignore_sigpipe();
  setup_phase setup{{settings.interrupted, !options.json}};
  recording_file file{options.recording};
  if (auto kernel_warning = select_kernels_for(file))
    print_diagnostic("warning: {}\n", *kernel_warning);
  auto plan = checked_plan_of(file, registry, setup);
  check_simulation_memory(plan);
  if (options.node >= static_cast<int64_t>(plan.nodes.size()))
    throw input_error(fmt::format("--node {}: {} has nodes 0 to {}",
                                  options.node, file.path().string(),
                                  plan.nodes.size() - 1));
  auto last = event_at_position(file, options.at);
  if (last < file.first())
    throw input_error(fmt::format(
      "--at {}: no event precedes it; choose a later position", options.at));
  race_window window{static_cast<node_id>(options.node), last, options.window};
  if (plan.membership != nullptr)
    if (auto change = first_membership_change(file, 0, window.until))
      throw input_error(
        fmt::format("{}: cannot analyze races after the membership change at "
                    "event {}; choose an earlier event with --at",
                    file.path().string(), *change));
  setup.begin("re-executing the run");
  std::vector<analyzed_race> races;
  for (auto& found : find_races(file, plan, window, settings))
    races.push_back({std::move(found), {}});
  // Only races that change the run's state are worth simulating. They are
  // taken from the end of the list.
  auto state_changes = static_cast<size_t>(std::ranges::count_if(
    races, [](const analyzed_race& x) { return x.pair.changes_state; }));
  auto simulations_left
    = std::min(state_changes, static_cast<size_t>(options.simulations));
  // A simulation needs the virtual clock, so a run on the real clock first gets
  // a plan with the times that its recording shows.
  if (simulations_left > 0 && plan.scenario.clock == "real") {
    scratch_directory times;
    plan = make_calibrated_plan(std::move(plan), file, times.path(), registry,
                                &setup);
  }
  setup.begin("simulating reordered events");
  for (auto i = races.rbegin(); i != races.rend() && simulations_left > 0; ++i)
    if (i->pair.changes_state) {
      i->outcome
        = simulate_race(file, plan, i->pair, options.gradients, settings);
      --simulations_left;
    }
  setup.end();
  if (options.json) {
    auto list = json_object::array();
    for (const auto& entry : races)
      list.push_back(json_of(entry));
    print_json({{"recording", file.path().string()},
                {"node", window.node},
                {"until", window.until},
                {"events", window.events},
                {"decided", state_changes},
                {"races", list}});
    return exit_code::success;
  }
  print_races(window, races, state_changes);
  flush_standard_output();
  return exit_code::success;
}

} // namespace caps
