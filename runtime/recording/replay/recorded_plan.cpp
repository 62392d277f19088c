// Rebuilds a `run_plan` from the scenario in a recording, for re-execution and
// reports. The plan is everything that the runtime derives from a scenario
// before training. The file also loads the other inputs of a replay: a fork's
// changed settings, delivery counts and membership messages.

#include "runtime/recording/replay/recorded_plan.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/client_independence.hpp"
#include "runtime/engine/planning/data_metadata.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/replay/run_timings.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "runtime/recording/store/recording_metadata.hpp"
#include "runtime/scenario/node_count.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>

namespace caps {

namespace {

/// Makes the nodes repeat their recorded compute times.
void adopt_measured_times(recording_file& file,
                          std::vector<node_config>& nodes) {
  auto times = measure_run(file).step_times;
  for (auto& node : nodes)
    if (!times[node.id].empty())
      node.compute.trace_times
        = std::make_shared<std::vector<compute_model::duration>>(
          times[node.id].begin(), times[node.id].end());
}

delivery_counts counts_of(recording_file& file) {
  delivery_counts result;
  query rows{file, "SELECT source, destination, message, count(*) FROM event "
                   "WHERE source >= 0 AND source <> destination GROUP BY "
                   "source, destination, message"};
  while (rows.next())
    result[{rows.node(0), rows.node(1), rows.number(2)}] = rows.number(3);
  return result;
}

membership_payloads read_membership_payloads(recording_file& file) {
  membership_payloads result;
  query rows{file, "SELECT sequence, bytes FROM payload WHERE sequence IN "
                   "(SELECT sequence FROM event WHERE kind IN ('proposal', "
                   "'view'))"};
  while (rows.next())
    result.emplace(rows.number(0), rows.text(1));
  return result;
}

} // namespace

std::vector<scenario_change> changes_of(recording_file& file) {
  return parse_changes(file.meta("changes").value_or("[]"));
}

std::shared_ptr<const change_schedule>
make_changes(recording_file& file, const std::vector<scenario_change>& changes,
             const components& registry) {
  if (changes.empty())
    return nullptr;
  return std::make_shared<change_schedule>(file.meta("scenario").value_or(""),
                                           changes, registry);
}

loaded_scenario load_recorded(const std::string& scenario,
                              const std::string& path,
                              const components& registry) {
  return parse_recorded_scenario(scenario, path + " (scenario)", {},
                                 with_kept_sources(registry, path));
}

std::vector<std::string>
take_device_settings(std::vector<std::string>& settings) {
  std::vector<std::string> result;
  for (auto& setting : std::exchange(settings, {})) {
    auto keys = assigned_values({setting});
    auto is_device
      = keys.size() == 1
        && (keys.contains("model.device") || keys.contains("node.device"));
    (is_device ? result : settings).push_back(std::move(setting));
  }
  return result;
}

run_plan plan_of(recording_file& file, const components& registry,
                 setup_phase* setup, const std::vector<std::string>& devices) {
  if (file.events() == 0)
    throw input_error(
      fmt::format("{}: cannot replay a recording without events (level "
                  "\"{}\"); record at level \"events\"",
                  file.path().string(), file.meta("level").value_or("?")));
  auto plan = plan_without_events_of(file, registry, setup, devices);
  // With differential privacy, a real-clock run draws from the operating
  // system's randomness. A simulation derives its noise from the seed.
  if (plan.training.privacy != nullptr && plan.scenario.clock == "real")
    throw input_error(fmt::format(
      "{}: cannot re-execute a private run on the real clock, because its "
      "noise and batches were not recorded; simulate it with --clock virtual",
      file.path().string()));
  for (auto& text : load_all_node_data(plan))
    plan.findings.warnings.push_back(std::move(text));
  return plan;
}

void check_node_count(const recording_file& file, const scenario& recorded) {
  if (auto nodes = count_all_nodes(recorded); std::ssize(file.nodes()) != nodes)
    throw input_error(fmt::format(
      "{}: the recording has {} nodes, but its scenario yields {} on this host",
      file.path().string(), file.nodes().size(), nodes));
}

run_plan plan_without_events_of(recording_file& file,
                                const components& registry, setup_phase* setup,
                                const std::vector<std::string>& devices) {
  auto path = file.path().string();
  auto text = file.meta("scenario");
  if (!text)
    throw data_error(
      fmt::format("{}: the recording contains no scenario", path));
  auto loaded = parse_recorded_scenario(*text, path + " (scenario)", devices,
                                        with_kept_sources(registry, path));
  check_node_count(file, loaded.scenario);
  auto plan = make_plan(std::move(loaded), setup);
  if (!file.meta(condensed_ring_key)) // its events are single chunks
    plan.training.communication.condensed_ring.reset();
  if (!file.meta(awaits_all_clients_key))
    allow_missing_clients(plan);
  check_data_digest(plan, file.meta(data_digest_key).value_or(""), path);
  // A stored run of a compiled model may name its tensors as PyTorch does.
  auto plain = [](std::string_view layout) {
    return layout | std::views::split(std::string_view{"_orig_mod."})
           | std::views::join | std::ranges::to<std::string>();
  };
  if (plain(file.meta("layout").value_or(""))
      != plain(recording_metadata_of(plan).meta.at("layout")))
    throw input_error(fmt::format("{}: the model built from the scenario does "
                                  "not match the recorded parameter layout",
                                  path));
  if (auto outline = file.meta(outline_key))
    plan.facts.outline.states_step_time
      = run_outline::parse(*outline, path).states_step_time;
  // Prefer the recorded warnings, whose locations refer to the user's scenario
  // file instead of the copy in the recording.
  auto warnings
    = nlohmann::json::parse(file.meta("warnings").value_or(""), nullptr, false);
  if (warnings.is_array()
      && std::ranges::all_of(warnings, &nlohmann::json::is_string))
    warnings.get_to(plan.findings.warnings);
  if (auto changes = changes_of(file); !changes.empty())
    plan.changes = std::make_shared<change_schedule>(
      to_toml(plan.scenario), changes,
      with_sources_of(registry, plan.scenario));
  // The compute times of this launched program were measured, so a replay must
  // take them from the recording.
  if (plan.facts.measures_each_step)
    adopt_measured_times(file, plan.nodes);
  return plan;
}

run_plan checked_plan_of(recording_file& file, const components& registry,
                         setup_phase& setup,
                         const std::vector<std::string>& devices) {
  setup.begin("checking the recording");
  check_integrity(file);
  setup.begin(""); // loading plugins may prompt the user
  return plan_of(file, registry, &setup, devices);
}

bool has_lossy_links(const run_plan& plan) {
  for (const auto& node : plan.nodes)
    for (const auto& [to, link] : node.links)
      if (link.drop > 0 || link.duplicate > 0)
        return true;
  return false;
}

rerun_inputs load_rerun_inputs(recording_file& file, const run_plan& plan) {
  rerun_inputs result;
  // The counts tell the replay which messages never arrived, so that it does
  // not hold them forever. Elastic membership drops those to absent nodes.
  if (has_lossy_links(plan) || plan.membership != nullptr || plan.changes)
    result.counts = counts_of(file);
  if (plan.membership != nullptr)
    result.messages = read_membership_payloads(file);
  return result;
}

/// A parameter server holds only a slice (`part`); it is empty for a node with
/// the whole model.
parameter_layout layout_of(const run_plan& plan, node_id node) {
  const auto& part = plan.nodes.at(static_cast<size_t>(node)).part;
  const auto& whole = plan.training.layout();
  return part.numel == 0 ? whole : part_of(whole, part.offset, part.numel);
}

} // namespace caps
