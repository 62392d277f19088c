// Upgrades stored scenarios. Each schema version has one function, which leads
// to the next released version. A stored scenario names every key of its time.
// So a function has to rename keys, and to set each new key whose default is
// not what the old program did.

#include "runtime/scenario/scenario_upgrade.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/options.hpp"
#include "runtime/os/recording_version.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <sstream>

namespace caps {

namespace {

namespace scenario_9 {

/// Removes a key, and returns its value.
template <class T>
T take(toml::table& table, std::string_view key, T fallback) {
  auto result = table[key].value_or(std::move(fallback));
  table.erase(key);
  return result;
}

/// Replaces `key` by the steps that `key`_steps has counted, if any.
bool merge_steps(toml::table& table, const std::string& key) {
  auto steps = take(table, key + "_steps", int64_t{0});
  if (steps > 0)
    table.insert_or_assign(key, fmt::format("{} steps", steps));
  return steps > 0;
}

/// An interval had one key for each unit.
void merge_intervals(toml::table& scenario) {
  std::chrono::nanoseconds time{0};
  if (auto* evaluation = scenario["evaluation"].as_table()) {
    merge_steps(*evaluation, "every");
    time = parse_duration(take(*evaluation, "interval", std::string{"0s"}));
    if (time.count() > 0)
      evaluation->insert_or_assign("every", to_text(time));
  }
  if (auto* checkpoint = scenario["checkpoint"].as_table()) {
    merge_steps(*checkpoint, "every");
    // In a run that was evaluated by time, this key counted the evaluations.
    if (auto count = (*checkpoint)["every"].value_or(int64_t{0});
        count > 0 && time.count() > 0 && count <= INT64_MAX / time.count())
      checkpoint->insert_or_assign("every", to_text(time * count));
  }
  if (auto* recording = scenario["recording"].as_table()) {
    if (!merge_steps(*recording, "snapshot_every")
        && (*recording)["snapshot_every"] == 1)
      recording->insert_or_assign("snapshot_every", "auto");
    recording->erase("snapshot_steps");
    recording->erase("snapshots_per_epoch");
  }
}

/// The bandwidth of an edge was a number of bytes per second, with 0 for none.
void add_bandwidth_units(toml::table& scenario) {
  auto add_unit = [](toml::node* entry) {
    auto* table = entry != nullptr ? entry->as_table() : nullptr;
    if (table == nullptr || !(*table)["bandwidth"].is_number())
      return;
    auto rate = (*table)["bandwidth"].value_or(0.0);
    table->insert_or_assign("bandwidth",
                            rate > 0 ? to_text(rate) + "B/s" : "unlimited");
  };
  add_unit(scenario.get("link"));
  add_unit(scenario.get("edge")); // a setting for all entries
  if (auto* edges = scenario["edge"].as_array())
    for (auto& edge : *edges)
      add_unit(&edge);
}

/// The buffers of a Python model did not end with the attributes of its
/// modules. The executor takes this option out before it calls the user's
/// function.
void omit_attributes(toml::table& scenario) {
  auto task = scenario["task"];
  if (auto* options = task["options"].as_table();
      options != nullptr && !task["python"].value_or(std::string{}).empty())
    options->insert("_fixed_attributes", true);
}

/// An availability trace crashed federated clients too.
void crash_clients(toml::table& scenario) {
  if (auto trace = scenario["availability"];
      !trace["file"].value_or(std::string{}).empty())
    trace.as_table()->insert("_crashes_clients", true);
}

void upgrade(toml::table& scenario) {
  omit_attributes(scenario);
  crash_clients(scenario);
  merge_intervals(scenario);
  add_bandwidth_units(scenario);
}

} // namespace scenario_9

} // namespace

std::string upgrade_scenario(std::string text, int64_t version) try {
  if (version >= recording_version)
    return text;
  auto scenario = parse_toml(text, "scenario");
  if (version <= 9)
    scenario_9::upgrade(scenario);
  // The leading comment lists the changes of a fork.
  std::ostringstream result;
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line) && line.starts_with('#');)
    result << line << '\n';
  result << toml::toml_formatter{scenario,
                                 toml::format_flags::allow_unicode_strings}
         << '\n';
  return result.str();
} catch (const input_error&) {
  return text;
}

std::string upgrade_setting(std::string setting, int64_t version) {
  if (version >= recording_version)
    return setting;
  const auto stored = parse_setting(setting);
  auto layer = stored;
  if (version <= 9)
    scenario_9::add_bandwidth_units(layer);
  return layer == stored ? setting : to_setting(std::move(layer));
}

} // namespace caps
