// The settings that a fork changes after a given event of its parent's
// recording. Refuses those that running nodes cannot adopt, plans the others in
// advance, and applies them when the simulation reaches that event.

#include "runtime/engine/planning/scenario_change.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/network_plan.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/engine/planning/ring_plan.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/node_count.hpp"
#include "runtime/scenario/overrides.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>

namespace caps {

namespace {

/// The tables whose keys a fork may change during a run.
constexpr std::array<std::string_view, 12> changeable{
  "compute",     "devices", "edge", "fault",     "host",     "link",
  "lr_schedule", "network", "node", "optimizer", "protocol", "site"};

void check(const std::vector<std::string>& settings) {
  for (const auto& setting : settings)
    for (const auto& table : tables_of_setting(setting))
      if (!std::ranges::contains(changeable, table))
        throw input_error(
          fmt::format("{}: cannot change during a run; only keys of [{}] can",
                      setting, fmt::join(changeable, "], [")));
  reject_settings(
    settings, {"protocol.python"},
    "the protocol cannot change during a run; only its options can");
}

/// Returns `registry` with a policy that also refuses any code that the
/// original scenario does not name. Changes may come from a recording.
components with_same_code(components registry,
                          const std::string& scenario_text) {
  registry.policy = [is_own = trust_code_in(scenario_text),
                     allows = registry.policy](const resource& named) {
    try {
      is_own(named);
    } catch (const input_error&) {
      throw input_error(named.key + ": code cannot change during a run");
    }
    return allows ? allows(named) : refuse_code(named);
  };
  return registry;
}

/// Throws `input_error` if a setting changes an option of the protocol besides
/// its `changeable_options`.
void check_changeable_options(const scenario& original,
                              const std::vector<std::string>& settings) {
  auto allowed = original.protocol.factory()->changeable_options();
  if (!allowed)
    return;
  for (const auto& setting : settings) {
    auto layer = parse_setting(setting);
    if (const auto* options = layer["protocol"].as_table())
      for (const auto& [key, value] : *options)
        if (!std::ranges::contains(*allowed, key.str()))
          throw input_error(fmt::format(
            "{}: cannot change during a run of {}, whose replicas would "
            "differ; the options that can change are [{}]",
            setting, original.protocol.name(), fmt::join(*allowed, ", ")));
  }
}

void check_program_change(const scenario& original,
                          const std::vector<std::string>& settings) {
  if (!original.protocol.factory()->program())
    return;
  for (const auto& setting : settings) {
    if (changes_tables({setting}, {"protocol"}))
      throw input_error(fmt::format(
        "{}: a running program cannot change; launch it again", setting));
    if (changes_tables({setting}, {"compute", "node", "devices"})
        && (original.compute.measure || setting.contains("measure")))
      throw input_error(fmt::format("{}: measured compute times cannot change "
                                    "during a run; launch it again",
                                    setting));
  }
}

/// Extracts the mutable parts of each node's configuration.
std::shared_ptr<const std::vector<node_config>>
changed_nodes(const run_plan& plan) {
  auto result = std::make_shared<std::vector<node_config>>();
  for (const auto& planned : plan.nodes) {
    auto& own = result->emplace_back();
    own.id = planned.id;
    own.copy_changeable_settings(planned);
  }
  return result;
}

/// Returns the reconfigured protocol, or null if it is unchanged. Throws
/// `input_error` for unsupported changes.
std::shared_ptr<const protocol_factory>
changed_protocol(const scenario& original, const run_plan& plan,
                 const std::vector<std::string>& settings) {
  if (!changes_tables(settings, {"protocol"}))
    return nullptr;
  auto before = original.protocol.factory();
  const auto& changed = plan.training.protocol;
  auto has_personal_models = [](const protocol_factory& factory) {
    auto rounds = factory.servers().rounds;
    return rounds && rounds->personal_models;
  };
  if (plan.scenario.protocol.name() != original.protocol.name())
    throw input_error("protocol.name: cannot change during a run; only the "
                      "protocol's options can");
  if (changed->servers().servers != before->servers().servers)
    throw input_error("protocol.servers: cannot change during a run");
  if (count_sites(plan.scenario) != count_sites(original))
    throw input_error("protocol.sites: cannot change during a run");
  if (changed->servers().shared_steps != before->servers().shared_steps)
    throw input_error("protocol.shared_steps: cannot change during a run");
  if (has_personal_models(*changed) != has_personal_models(*before))
    throw input_error("protocol: the new options add or remove personal "
                      "models; set them from the start of a run");
  if (changed->servers().servers > 1 && changed->needs_whole_tensors()
      && !before->needs_whole_tensors())
    throw input_error("protocol: the new compressor or outer optimizer needs "
                      "whole tensors, but the servers' slices may split them; "
                      "set it from the start of a run");
  if (changed->forms_ring() != before->forms_ring())
    throw input_error("protocol.collective: cannot change during a run");
  auto fixed_before = before->fixed_options();
  for (const auto& [key, value] : changed->fixed_options())
    if (fixed_before[key] != value)
      throw input_error(fmt::format("protocol.{}: cannot change during a run "
                                    "of {}, whose messages depend on it",
                                    key, original.protocol.name()));
  check_changeable_options(original, settings);
  if (original.privacy.level == "client"
      && changed->servers().rounds->concurrency
           != before->servers().rounds->concurrency)
    throw input_error("protocol.clients_per_round: the sampling rate of "
                      "[privacy] cannot change during a run");
  return changed;
}

std::string device_of(const scenario& scenario, int64_t node) {
  const auto& all = scenario.node_overrides;
  auto own = std::ranges::find(all, node, &node_override::id);
  return own == all.end() || own->device.empty() ? scenario.device
                                                 : own->device;
}

/// Throws `input_error` if a node's device would change.
void check_devices(const scenario& original, const scenario& changed) {
  for (int64_t i = 0; i < original.nodes; ++i)
    if (device_of(original, i) != device_of(changed, i))
      throw input_error("node.device: cannot change during a run");
}

/// Throws `input_error` if nodes would move while the network has connections
/// between their hosts.
void check_placement(const network_topology& before,
                     const network_topology& after) {
  if (before.description().host_of_node != after.description().host_of_node)
    throw input_error("host.nodes: cannot change during a run with a network; "
                      "keep the same nodes together on each host");
}

/// Throws `input_error` if the nodes would get other neighbors in their ring,
/// or different learning rates.
void check_ring(const loaded_scenario& original, const run_plan& plan) {
  if (!plan.training.protocol->forms_ring())
    return;
  // A schedule in percent needs the time in the ring's messages, and those of
  // an operation in progress were sent without it.
  auto is_by_time = [](const scenario& candidate) {
    return candidate.lr_schedule.factory()->make().unit()
           == schedule_unit::percent;
  };
  if (is_by_time(plan.scenario) && !is_by_time(original.scenario))
    throw input_error("lr_schedule.unit: cannot become \"percent\" during a "
                      "run on a ring, whose replicas would differ; start the "
                      "run with a schedule in percent");
  auto before = plan_ring(original.scenario, original.locations);
  const auto& after = plan.training.communication.ring;
  if (before.positions != after.positions || before.sites != after.sites)
    throw input_error("the ring cannot be rearranged during a run; keep "
                      "protocol.ring_order, protocol.allreduce, and the sites "
                      "and latencies that determine its order");
}

/// Throws `input_error` for faults that must be known from the start of a run.
void check_changed_faults(const scenario& original, const scenario& changed) {
  if (changed.is_elastic() && !original.is_elastic())
    throw input_error(
      "fault: a run with fixed membership can only gain crashes of single "
      "nodes and Byzantine faults; record it with membership.elastic = true");
  for (const auto& fault : changed.faults)
    if (fault.kind == "join" || !fault.rate.empty())
      throw input_error("fault: a join or a rate cannot be set during a run; "
                        "list faults with fixed times");
}

} // namespace

std::string to_json(const std::vector<scenario_change>& changes) {
  auto result = nlohmann::json::array();
  for (const auto& change : changes)
    result.push_back({{"after", change.after}, {"set", change.settings}});
  return result.dump();
}

std::vector<scenario_change> parse_changes(std::string_view json) {
  try {
    std::vector<scenario_change> result;
    for (const auto& change : nlohmann::json::parse(json))
      result.push_back({change.at("after").get<int64_t>(),
                        change.at("set").get<std::vector<std::string>>()});
    return result;
  } catch (const nlohmann::json::exception& e) {
    throw data_error(
      fmt::format("malformed list of scenario changes: {}", e.what()));
  }
}

change_schedule::change_schedule(const std::string& scenario_text,
                                 const std::vector<scenario_change>& changes,
                                 const components& registry) {
  auto original
    = parse_recorded_scenario(scenario_text, "scenario", {}, registry);
  auto same_code = with_same_code(registry, scenario_text);
  std::vector<std::string> settings;
  if (original.scenario.is_elastic()) // also without the faults that imply it
    settings.emplace_back("membership.elastic=true");
  std::shared_ptr<const membership_rules> rules;
  auto nodes = count_all_nodes(original.scenario);
  // Nodes may move between hosts only while the network is ideal. The first
  // network that is not ideal fixes their placement.
  auto used_network
    = plan_network(original.scenario, nodes, original.locations);
  for (const auto& change : changes) {
    check(change.settings);
    check_program_change(original.scenario, change.settings);
    // Plan the scenario with all settings so far, which validates them. Then
    // refuse what running nodes cannot adopt.
    settings.insert(settings.end(), change.settings.begin(),
                    change.settings.end());
    auto plan = make_plan(
      parse_recorded_scenario(scenario_text, "scenario", settings, same_code));
    if (plan.scenario.optimizer.name() != original.scenario.optimizer.name())
      throw input_error("optimizer.name: cannot change during a run; only the "
                        "optimizer's options can");
    if ((plan.scenario.optimizer_groups == "[]")
        != (original.scenario.optimizer_groups == "[]"))
      throw input_error("optimizer.groups: cannot be added or removed during a "
                        "run; start it with at least one group");
    check_devices(original.scenario, plan.scenario);
    if (changes_tables(change.settings, {"fault"})) {
      check_changed_faults(original.scenario, plan.scenario);
      rules = plan.membership;
    }
    auto protocol = changed_protocol(original.scenario, plan, settings);
    check_ring(original, plan);
    if (used_network->is_ideal())
      used_network = plan.training.network;
    auto network = plan_network(plan.scenario, nodes, original.locations,
                                used_network.get());
    check_placement(*used_network, *network);
    auto ring = path_of_ring(plan);
    if (ring)
      ring->network = network;
    changes_[change.after]
      = {plan.optimizers.inner ? nullptr : plan.training.optimizer,
         plan.training.rates,
         std::move(protocol),
         plan.training.projection,
         changed_nodes(plan),
         rules,
         network,
         plan.training.communication.loses_messages,
         plan.training.communication.may_defer_small_updates,
         ring};
    if (plan.scenario.lr_schedule.factory()->make().spans_run())
      has_schedule_spanning_run_ = true;
    warnings_ = std::move(plan.findings.warnings);
  }
  // Keep only the warnings about the new settings.
  std::erase_if(warnings_,
                [](const std::string& x) { return !x.starts_with("--set"); });
}

planned_faults change_schedule::faults() const {
  planned_faults result;
  for (const auto& [after, change] : changes_) {
    result.add(*change.nodes);
    if (change.rules)
      result.add(change.rules->faults);
  }
  return result;
}

void change_schedule::up_to(int64_t sequence,
                            node_environment& environment) const {
  for (const auto& [position, change] : changes_)
    if (position <= sequence)
      after(position, environment);
}

const change_schedule::ready_change*
change_schedule::applied_to(const node_environment& environment) const {
  // Each change has its own list of nodes, so that pointer identifies it.
  for (const auto& [sequence, change] : changes_)
    if (change.nodes == environment.updated_config)
      return &change;
  return nullptr;
}

void change_schedule::after(int64_t sequence,
                            node_environment& environment) const {
  auto found = changes_.find(sequence);
  if (found == changes_.end())
    return;
  const auto& change = found->second;
  if (change.optimizer)
    environment.optimizer = change.optimizer;
  environment.rates = change.rates;
  if (change.protocol) {
    environment.protocol = change.protocol;
    environment.projection = change.projection;
    environment.communication.may_defer_small_updates
      = change.may_defer_small_updates;
  }
  environment.updated_config = change.nodes;
  if (auto& ring = environment.communication.condensed_ring;
      ring && change.ring)
    ring = change.ring;
  // A message that was lost before the change may still be awaited.
  environment.communication.loses_messages |= change.loses_messages;
}

} // namespace caps
