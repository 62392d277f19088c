// The diagnosis tests a suspected cause by repeating the run without it. This
// file lists the suspect settings of a run, and edits a copy of its plan to
// remove a setting, change the learning rate or replace samples.

#include "runtime/recording/replay/interventions/plan_edits.hpp"

#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/table_reader.hpp"
#include "runtime/scenario/toml_file.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <random>

namespace caps {

namespace {

using setting_area = suspect_setting::area;
using setting_list = std::vector<removable_setting>;

/// Momentum is off by default, but this much is standard. Removing it would
/// only lower the effective learning rate.
constexpr double standard_momentum = 0.9;

constexpr int64_t standard_local_steps = 10;

/// The `doubt` (see `suspect_setting`) of settings that are never named as the
/// cause. They are still tested, because if changing them helps too, no other
/// suspect is certain.
constexpr auto valid_choice
  = "it is a valid choice, which may only expose a fault";

// -- options ------------------------------------------------------------------

/// Returns the resolved options of one table of the scenario.
///
/// @param table "optimizer" or "protocol", here and below
toml::table options_in(const scenario& run, const std::string& table) {
  auto resolved = parse_toml(to_toml(run), "scenario");
  // A launched program has no [optimizer].
  return resolved.contains(table) ? *resolved[table].as_table() : toml::table{};
}

/// Returns `run` with new options for `table`. Ignores parameter groups, and
/// options that no longer apply, such as those of a removed compressor.
scenario with_options(scenario run, const std::string& table,
                      const toml::table& options) {
  source_files::parse_scope sources{run.sources};
  source_map unused;
  table_reader reader{options, table, "the fork", unused};
  auto read = [&](auto& choice) {
    choice.reset(); // the original shares the factory
    choice.describe(reader, "name");
  };
  if (table == "optimizer")
    read(run.optimizer);
  else
    read(run.protocol);
  return run;
}

/// Returns the options of `table` with `key` reset to its default. If `key` has
/// no default, it is left out.
toml::table with_default(const scenario& run, const std::string& table,
                         const std::string& key) {
  auto options = options_in(run, table);
  options.erase(key);
  try {
    return options_in(with_options(run, table, options), table);
  } catch (const input_error&) {
    return options;
  }
}

/// Returns a function that sets `table.key` to `value` in a plan.
template <class T>
std::function<void(run_plan&)> option_setter(std::string table, std::string key,
                                             T value) {
  return [=](run_plan& plan) {
    auto options = options_in(plan.scenario, table);
    options.insert_or_assign(key, value);
    plan.scenario = with_options(plan.scenario, table, options);
    if (table == "optimizer")
      plan.training.optimizer = plan.scenario.optimizer.factory();
    else // the protocol's options affect all of planning
      plan = make_plan({plan.scenario, {}});
  };
}

/// Adds the option as a suspect if it has type `T` and an unusual value.
template <class T>
void add_option(const scenario& run, const std::string& table,
                const std::string& key, const toml::node& option,
                setting_list& to) {
  auto value = option.value_exact<T>();
  if (!value)
    return;
  auto usual
    = with_default(run, table, key)[key].value_exact<T>().value_or(*value);
  if constexpr (std::is_same_v<T, double>) {
    if (key == "momentum")
      usual = std::min(*value, std::max(usual, standard_momentum));
  } else if constexpr (std::is_same_v<T, int64_t>) {
    if (key == "local_steps") // longer rounds may keep a protocol from acting
      usual = std::clamp<int64_t>(*value, 0, standard_local_steps);
  }
  if (usual != *value)
    to.push_back(
      {{table == "optimizer" ? setting_area::training : setting_area::protocol,
        key.ends_with("lr") ? cause_kind::learning_rate : cause_kind::setting,
        fmt::format("{}.{} = {}", table, key, *value),
        fmt::format("with {}.{} = {}", table, key, usual),
        std::is_same_v<T, double> ? "" : valid_choice},
       option_setter(table, key, usual)});
}

/// Adds the unusual options of `table` as suspects. The compressor with its
/// options, and the learning rate, are left out: they have forks of their own.
void add_options(const scenario& run, const std::string& table,
                 setting_list& to) {
  const std::set<std::string> skipped{"name", "python", "digest", "compressor"};
  auto options = options_in(run, table);
  auto uncompressed = with_default(run, table, "compressor");
  for (const auto& [name, option] : options) {
    std::string key{name.str()};
    if (skipped.contains(key) || !uncompressed.contains(key)
        || (table == "optimizer" && key == "lr"))
      continue;
    add_option<double>(run, table, key, option, to);
    add_option<int64_t>(run, table, key, option, to);
    add_option<bool>(run, table, key, option, to);
    add_option<std::string>(run, table, key, option, to);
  }
}

void add_compressor(const scenario& run, setting_list& to) {
  const std::string none = "none";
  auto name = options_in(run, "protocol")["compressor"].value_or(none);
  if (name != none)
    to.push_back({{setting_area::protocol, cause_kind::compression,
                   fmt::format("the compressor '{}' as configured", name),
                   "without compression"},
                  option_setter("protocol", "compressor", none)});
}

// -- differences between nodes ------------------------------------------------

/// Makes the nodes' data IID, keeping the number of samples of each node.
void shuffle_shards(run_plan& plan) {
  std::vector<int64_t> all;
  for (const auto& node : plan.nodes)
    all.insert(all.end(), node.shard.begin(), node.shard.end());
  std::ranges::shuffle(
    all, std::mt19937_64{static_cast<uint64_t>(plan.scenario.seed)});
  for (auto next = all.begin(); auto& node : plan.nodes)
    for (auto& sample : node.shard)
      sample = *next++;
}

void add_node_differences(const scenario& run, setting_list& to) {
  auto add = [&](const char* name, const char* remedy,
                 std::function<void(run_plan&)> remove) {
    to.push_back({{setting_area::protocol, cause_kind::setting, name, remedy,
                   valid_choice},
                  std::move(remove)});
  };
  auto replanned = [](void (*edit)(scenario&)) {
    return [edit](run_plan& plan) {
      edit(plan.scenario);
      plan = make_plan({plan.scenario, {}});
    };
  };
  if (!run.shared_init)
    add("model.shared_init = false", "with the same initial weights",
        replanned([](scenario& edited) { edited.shared_init = true; }));
  if (run.mode == "async" || run.mode == "overlap")
    add("communication.mode", "with communication.mode = auto",
        replanned([](scenario& edited) { edited.mode = "auto"; }));
  if (run.mixing != "metropolis_hastings"
      || std::ranges::any_of(run.link_overrides,
                             [](const auto& x) { return x.weight >= 0; }))
    add("the mixing matrix", "with the default mixing matrix",
        replanned([](scenario& edited) {
          edited.mixing = "metropolis_hastings";
          for (auto& edge : edited.link_overrides)
            edge.weight = -1;
        }));
  if (run.partition.name() != "iid" || !run.node_path.empty())
    add("how the nodes' data differs",
        "with the samples shuffled among the nodes", shuffle_shards);
}

// -- faults -------------------------------------------------------------------

/// Removes the network partitions or, without `partitions`, the node failures.
void remove_faults(run_plan& plan, bool partitions) {
  if (!partitions)
    for (auto& node : plan.nodes)
      node.crash_at.reset();
  if (!plan.membership)
    return;
  auto rules = std::make_shared<membership_rules>(*plan.membership);
  std::erase_if(rules->faults, [&](const fault& entry) {
    return partitions ? entry.kind == fault_kind::partition
                      : entry.kind == fault_kind::crash
                          || entry.kind == fault_kind::restart
                          || entry.kind == fault_kind::pause;
  });
  plan.membership = std::move(rules);
}

void make_links_reliable(run_plan& plan) {
  for (auto& node : plan.nodes) {
    node.new_link.drop = node.new_link.duplicate = 0;
    for (auto& [to, link] : node.links)
      link.drop = link.duplicate = 0;
  }
}

void add_faults(const run_plan& plan, setting_list& to) {
  auto has = [&](std::string_view kind) {
    return std::ranges::count(plan.scenario.faults, kind, &node_fault::kind)
           > 0;
  };
  if (has("partition"))
    to.push_back(
      {{setting_area::faults, cause_kind::partition, "the network partition",
        "without partitions"},
       [](run_plan& fork) { remove_faults(fork, /*partitions=*/true); }});
  if (has("crash") || has("restart") || has("pause"))
    to.push_back(
      {{setting_area::faults, cause_kind::node_failure, "the failure of nodes",
        "without node failures"},
       [](run_plan& fork) { remove_faults(fork, /*partitions=*/false); }});
  if (has_lossy_links(plan))
    to.push_back(
      {{setting_area::faults, cause_kind::setting,
        "the loss or duplication of messages", "with reliable links"},
       make_links_reliable});
}

} // namespace

std::vector<removable_setting> removable_settings(const run_plan& plan) {
  if (plan.changes)
    return {
      {{setting_area::training, cause_kind::setting,
        "the change of settings during the run", "with the original settings"},
       [](run_plan& fork) { fork.changes.reset(); }}};
  const auto& run = plan.scenario;
  setting_list result;
  add_compressor(run, result);
  add_options(run, "protocol", result);
  if (run.optimizer_groups != "[]")
    result.push_back({{setting_area::training, cause_kind::setting,
                       "optimizer.groups", "without optimizer.groups"},
                      option_setter("optimizer", "groups", toml::array{})});
  else
    add_options(run, "optimizer", result);
  add_node_differences(run, result);
  add_faults(plan, result);
  return result;
}

double default_learning_rate(const run_plan& plan) {
  // A task's own optimizer declares no default, so it gets that of the built-in
  // SGD. That rate is high for most other optimizers, which makes the diagnosis
  // less likely to blame the learning rate.
  return with_default(plan.scenario, "optimizer", "lr")["lr"].value_or(0.0);
}

void change_learning_rate(run_plan& plan, double factor, double limit) {
  auto& training = plan.training;
  auto base
    = training.optimizer->make(plan.model->layout_ptr(), training.options)
        ->learning_rate();
  auto rates = training.rates.value();
  training.rates.emplace(rates.unit(), warm_up{}, [=](int64_t position) {
    return std::min(rates.rate(factor, position), limit / base);
  });
}

void replace_samples(run_plan& plan, const std::set<int64_t>& dropped) {
  auto kept_of = [&](std::vector<int64_t> samples) {
    std::erase_if(samples, [&](int64_t x) { return dropped.contains(x); });
    return samples;
  };
  auto replace = [&](std::vector<int64_t>& shard) {
    // Use the node's other samples as replacements or, if it has none left,
    // those of another node.
    auto kept = kept_of(shard);
    for (size_t i = 0; kept.empty() && i < plan.nodes.size(); ++i)
      kept = kept_of(plan.nodes[i].shard);
    for (size_t i = 0; i < shard.size() && !kept.empty(); ++i)
      if (dropped.contains(shard[i]))
        shard[i] = kept[i % kept.size()];
  };
  for (auto& node : plan.nodes)
    replace(node.shard);
  if (auto& shared = plan.training.shared) {
    auto changed = std::make_shared<resharding_data>(*shared);
    std::ranges::for_each(changed->samples, replace);
    shared = std::move(changed);
  }
}

} // namespace caps
