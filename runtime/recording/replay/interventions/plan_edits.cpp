#include "runtime/recording/replay/interventions/plan_edits.hpp"

#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/table_reader.hpp"
#include "runtime/scenario/toml_file.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

using setting_area = suspect_setting::area;
using setting_list = std::vector<removable_setting>;

/// Momentum is off by default, but this much is standard. Removing it would
/// only lower the effective learning rate.
constexpr double standard_momentum = 0.9;

// -- options ------------------------------------------------------------------

/// @param table "optimizer" or "protocol", here and below
toml::table options_in(const scenario& run, const std::string& table) {
  return *parse_toml(to_toml(run), "scenario")[table].as_table();
}

/// Ignores the options that the others make obsolete, and parameter groups.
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

/// Returns the options with the default in place of each real number.
toml::table default_options(const scenario& run, const std::string& table) {
  auto options = options_in(run, table);
  for (auto i = options.begin(); i != options.end();)
    i = i->second.is_floating_point() ? options.erase(i) : std::next(i);
  return options_in(with_options(run, table, options), table);
}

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

void add_real_options(const scenario& run, const std::string& table,
                      setting_area part, setting_list& to) {
  auto defaults = default_options(run, table);
  for (const auto& [name, option] : options_in(run, table)) {
    std::string key{name.str()};
    if (!option.is_floating_point() || (table == "optimizer" && key == "lr"))
      continue;
    auto value = option.value_or(0.0);
    auto usual = defaults[key].value_or(value);
    if (key == "momentum")
      usual = std::min(value, std::max(usual, standard_momentum));
    if (usual != value)
      to.push_back(
        {{part,
          key.ends_with("lr") ? cause_kind::learning_rate : cause_kind::setting,
          fmt::format("{}.{} = {}", table, key, value),
          fmt::format("with {}.{} = {}", table, key, usual)},
         option_setter(table, key, usual)});
  }
}

void add_compressor(const scenario& run, setting_list& to) {
  const std::string none = "none";
  auto name = options_in(run, "protocol")["compressor"].value_or(none);
  if (name != none)
    to.push_back(
      {{setting_area::protocol, cause_kind::compression,
        fmt::format("the compressor '{}'", name), "without compression"},
       option_setter("protocol", "compressor", none)});
}

// -- faults -------------------------------------------------------------------

void remove_faults(run_plan& plan, bool partitions) {
  if (!partitions)
    for (auto& node : plan.nodes)
      node.crash_at.reset();
  if (!plan.membership)
    return;
  auto rules = std::make_shared<membership_rules>(*plan.membership);
  std::erase_if(rules->faults, [&](const fault& x) {
    return partitions
             ? x.kind == fault_kind::partition
             : x.kind == fault_kind::crash || x.kind == fault_kind::restart
                 || x.kind == fault_kind::pause;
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
    to.push_back({{setting_area::faults, cause_kind::partition,
                   "the network partition", "without partitions"},
                  [](run_plan& fork) { remove_faults(fork, true); }});
  if (has("crash") || has("restart") || has("pause"))
    to.push_back({{setting_area::faults, cause_kind::node_failure,
                   "the failure of nodes", "without node failures"},
                  [](run_plan& fork) { remove_faults(fork, false); }});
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
      {{setting_area::changes, cause_kind::setting,
        "the change of settings during the run", "with the original settings"},
       [](run_plan& fork) { fork.changes.reset(); }}};
  const auto& run = plan.scenario;
  setting_list result;
  add_compressor(run, result);
  add_real_options(run, "protocol", setting_area::protocol, result);
  if (run.optimizer_groups != "[]")
    result.push_back({{setting_area::optimizer, cause_kind::setting,
                       "optimizer.groups", "without optimizer.groups"},
                      option_setter("optimizer", "groups", toml::array{})});
  else
    add_real_options(run, "optimizer", setting_area::optimizer, result);
  add_faults(plan, result);
  return result;
}

double default_learning_rate(const run_plan& plan) {
  // A task's optimizer declares none, so it gets that of the built-in SGD. This
  // is high for most others, and errs toward blaming no rate.
  return default_options(plan.scenario, "optimizer")["lr"].value_or(0.0);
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
