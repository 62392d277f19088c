// Plans which nodes take part in a run and when they fail, from [[fault]],
// [membership] and [availability]. With fixed (static) membership, a crashed
// node is gone for good. With elastic membership, nodes may also leave, join
// and restart, and each change makes a new view, a numbered list of the live
// nodes.

#include "runtime/engine/planning/membership_plan.hpp"

#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/os/heartbeat.hpp"
#include "runtime/scenario/node_count.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace caps {

namespace {

fault_kind fault_kind_of(std::string_view text) {
  using enum fault_kind;
  constexpr std::array all{crash, restart, pause, leave, join, partition, heal};
  return *std::ranges::find(all, text,
                            [](fault_kind x) { return to_string(x); });
}

/// Parses a rate such as "2 per 30s" into the mean time between faults.
std::chrono::nanoseconds parse_fault_interval(const std::string& rate) {
  double count = 0;
  auto end = rate.data() + rate.size();
  auto [rest, problem] = std::from_chars(rate.data(), end, count);
  std::string_view left{rest, static_cast<size_t>(end - rest)};
  constexpr std::string_view word = " per ";
  if (problem != std::errc{} || !left.starts_with(word) || !(count > 0))
    throw input_error(fmt::format(
      "\"{}\" is not a valid rate; expected a form like \"1 per 30s\"", rate));
  auto time = parse_duration(left.substr(word.size()));
  auto gap = std::chrono::duration<double, std::nano>{time} / count;
  // Higher rates would starve all other events.
  if (gap < std::chrono::microseconds{1})
    throw input_error(fmt::format(
      "\"{}\" exceeds the maximum rate of 1 per microsecond", rate));
  if (gap > duration_max)
    throw input_error(
      fmt::format("\"{}\" is below the minimum rate of 1 per 30 years", rate));
  return std::chrono::duration_cast<std::chrono::nanoseconds>(gap);
}

std::vector<int64_t> nodes_of(const node_fault& declared) {
  return declared.nodes.empty() ? std::vector{declared.node} : declared.nodes;
}

byzantine_attack attack_of(const node_fault& fault) {
  byzantine_attack result{.factor = fault.attack == "sign_flip" ? -fault.scale
                                                                : fault.scale};
  if (fault.attack == "noise")
    result = {.noise = fault.scale};
  if (result.factor == 1 && result.noise == 0)
    throw input_error(fmt::format(
      "fault.scale: {} with scale = {} changes nothing; set another scale",
      fault.attack, to_text(fault.scale)));
  return result;
}

/// Names the role of a node that does not train. The sites follow the server.
std::string_view serving_role(const scenario& scenario, int64_t id) {
  return id > scenario.nodes && count_sites(scenario) > 0 ? "site aggregator"
                                                          : "parameter server";
}

/// Validates the [[fault]] entries and converts them for the actors. Errors
/// name the entry's place in the scenario.
class fault_reader {
public:
  fault_reader(const scenario& scenario, int64_t nodes,
               const source_map& locations)
    : scenario_(scenario), nodes_(nodes), locations_(locations) {}

  std::vector<fault> read() {
    std::vector<fault> result;
    for (number_ = 0; number_ < scenario_.faults.size(); ++number_)
      if (!entry().is_byzantine())
        result.push_back(read_one());
    return result;
  }

  /// Byzantine faults do not change membership: each node applies its own.
  std::map<node_id, timed_attacks> read_attacks() {
    std::map<node_id, timed_attacks> result;
    for (number_ = 0; number_ < scenario_.faults.size(); ++number_) {
      const auto& declared = entry();
      if (!declared.is_byzantine())
        continue;
      auto attack = locations_.locate(path("attack"),
                                      [&] { return attack_of(declared); });
      auto key = declared.nodes.empty() ? "node" : "nodes";
      for (auto id : nodes_of(declared)) {
        auto node = checked(id, key);
        if (node >= scenario_.nodes)
          fail(key, fmt::format("fault: node {} is a {}, which has no "
                                "gradients of its own to corrupt",
                                node, serving_role(scenario_, node)));
        if (!result[node].emplace(declared.at, attack).second)
          fail(key,
               fmt::format(
                 "fault: node {} has two Byzantine faults at {}; remove one",
                 node, to_text(declared.at)));
      }
    }
    if (std::ssize(result) == nodes_)
      locations_.fail_at(
        "fault[0]",
        "fault: all nodes are Byzantine, so none would report a model");
    return result;
  }

private:
  const node_fault& entry() const { return scenario_.faults[number_]; }

  /// Returns the full name of a key of the current entry.
  std::string path(const char* key) const {
    return fmt::format("fault[{}].{}", number_, key);
  }

  [[noreturn]] void fail(const char* key, std::string_view text) const {
    locations_.fail_at(path(key), text);
  }

  node_id checked(int64_t node, const char* key) const {
    if (node < 0 || node >= nodes_)
      fail(key, fmt::format("fault.{}: there is no node {}, nodes are 0 to {}",
                            key, node, nodes_ - 1));
    return static_cast<node_id>(node);
  }

  fault read_one() {
    const auto& declared = entry();
    fault result;
    result.kind = fault_kind_of(declared.kind);
    result.at = declared.at;
    for (auto node : declared.nodes)
      result.nodes.push_back(checked(node, "nodes"));
    read_edge(declared, result);
    if (result.nodes.empty() && !result.edge && declared.rate.empty()
        && result.kind != fault_kind::heal)
      result.nodes = {checked(declared.node, "node")};
    if (declared.duration.count() > 0)
      result.lasts = declared.duration;
    else if (result.kind == fault_kind::restart
             || result.kind == fault_kind::pause)
      fail("kind", fmt::format("fault: a {} requires a duration; add, for "
                               "example, duration = \"1s\"",
                               declared.kind));
    if (!declared.rate.empty())
      result.gap = locations_.locate(
        path("rate"), [&] { return parse_fault_interval(declared.rate); });
    // Random faults without a node list apply to all training nodes.
    if (result.gap && result.nodes.empty())
      for (int64_t node = 0; node < scenario_.nodes; ++node)
        result.nodes.push_back(static_cast<node_id>(node));
    return result;
  }

  void read_edge(const node_fault& declared, fault& result) {
    if (declared.link.empty())
      return;
    if (declared.link.size() != 2)
      fail("link", fmt::format("fault.link: expected two node ids, got {}",
                               declared.link.size()));
    result.edge
      = {checked(declared.link[0], "link"), checked(declared.link[1], "link")};
    if (!declared.nodes.empty())
      fail("link",
           "fault.link: set either nodes or link for a partition, not both");
  }

  const scenario& scenario_;
  /// The number of all nodes, including servers.
  int64_t nodes_;
  const source_map& locations_;
  size_t number_ = 0;
};

/// Returns the time of each node's first crash under static membership.
std::map<node_id, std::chrono::nanoseconds>
crash_times(const std::vector<fault>& faults) {
  std::map<node_id, std::chrono::nanoseconds> result;
  for (const auto& scheduled : faults)
    for (auto id : scheduled.nodes) {
      auto& time = result.try_emplace(id, scheduled.at).first->second;
      time = std::min(time, scheduled.at);
    }
  return result;
}

/// Each view recomputes the mixing matrix, which would discard per-edge
/// weights.
void reject_static_weights(const scenario& scenario,
                           const source_map& locations) {
  for (size_t i = 0; i < scenario.link_overrides.size(); ++i)
    if (scenario.link_overrides[i].weight >= 0)
      locations.fail_at(
        fmt::format("edge[{}].weight", i),
        "edge.weight: is not supported with elastic membership, which "
        "recomputes weights from topology.mixing");
  if (scenario.mixing == "fastest")
    locations.fail_at(
      "topology.mixing",
      "elastic membership requires metropolis_hastings or uniform mixing");
}

/// Each membership change is an event at every node, which therefore needs an
/// actor. With `membership.data = "redistribute"`, each also gets the list of
/// all members, which takes 3.6 GB for this many nodes.
constexpr int64_t elastic_nodes_max = 30'000;

/// Returns why the scenario cannot be assumed to support elastic membership;
/// empty if it can.
std::string obstacle_to_elasticity(const scenario& scenario) {
  if (scenario.nodes > elastic_nodes_max)
    return fmt::format("there are more than {} nodes", elastic_nodes_max);
  if (scenario.mixing == "fastest")
    return "topology.mixing is \"fastest\"";
  if (std::ranges::any_of(scenario.link_overrides,
                          [](const auto& edge) { return edge.weight >= 0; }))
    return "edge.weight is set";
  if (!scenario.protocol.factory()->elastic_membership())
    return fmt::format(
      "{} does not declare that it handles view changes; if it does, {}",
      scenario.protocol.name(), how_to_declare(scenario, "elastic_membership"));
  return {};
}

void reject_joining_servers(const scenario& scenario,
                            const source_map& locations) {
  const auto& faults = scenario.faults;
  for (size_t i = 0; i < faults.size(); ++i)
    for (auto id : nodes_of(faults[i]))
      if (faults[i].kind == "join" && id >= scenario.nodes)
        locations.fail_at(
          fmt::format("fault[{}].node", i),
          fmt::format("fault: node {} is a {} and cannot join late", id,
                      serving_role(scenario, id)));
}

/// Appends the absences of the availability trace to `faults`.
void add_availability(const scenario& scenario, const source_map& locations,
                      std::vector<fault>& faults) {
  auto absences = locations.locate("availability.file", [&] {
    return scenario.availability.read_absences(scenario.nodes);
  });
  std::set<int64_t> traced;
  for (const auto& absence : absences)
    traced.insert(absence.nodes.front());
  for (size_t i = 0; i < scenario.faults.size(); ++i)
    for (auto id : nodes_of(scenario.faults[i]))
      if (scenario.faults[i].kind == "join" && traced.contains(id))
        locations.fail_at(
          fmt::format("fault[{}]", i),
          fmt::format("fault: availability.file already determines when node "
                      "{} joins; remove this fault",
                      id));
  faults.insert(faults.end(), absences.begin(), absences.end());
}

/// Collects each node's samples for redistribution when nodes leave.
std::shared_ptr<const resharding_data>
make_resharding_data(const scenario& scenario, const data_plan& samples,
                     const sampler_options& sampling,
                     const membership_rules& rules) {
  auto result = std::make_shared<resharding_data>();
  for (node_id id = 0; id < std::ssize(rules.graph.out); ++id) {
    if (!rules.absent.contains(id))
      result->live_nodes.push_back(id);
    if (id < scenario.nodes) {
      // A sampler applies `data.samples_per_node`, so take the samples from
      // one.
      sampler walk{samples.node_shards[static_cast<size_t>(id)], sampling,
                   shuffle_stream(static_cast<uint64_t>(scenario.seed), id)};
      result->samples.emplace_back(walk.samples().begin(),
                                   walk.samples().end());
    }
  }
  return result;
}

} // namespace

/// Called before planning, and only for a run with several processes, so that a
/// lost process can rejoin.
void default_to_elastic_membership(loaded_scenario& loaded) {
  auto& [scenario, locations] = loaded;
  if (scenario.is_elastic() || locations.is_set("membership.elastic"))
    return;
  if (auto reason = obstacle_to_elasticity(scenario); !reason.empty()) {
    locations.note("membership.elastic",
                   fmt::format("defaults to false, so a lost "
                               "process cannot rejoin, because {}",
                               reason));
    return;
  }
  scenario.elastic = true;
  // The user did not ask for elastic membership, so be as patient with a silent
  // process as fixed membership is. The adaptive timeout would evict it
  // earlier.
  if (!locations.is_set("membership.failure_timeout"))
    scenario.failure_timeout
      = to_text(std::chrono::nanoseconds{heartbeat::limit});
}

membership_plan plan_membership(const scenario& scenario,
                                const data_plan& samples,
                                const training_length& length,
                                const graph& topology,
                                const exchange_plan& communication,
                                const source_map& locations) {
  fault_reader reader{scenario, topology.nodes(), locations};
  auto faults = reader.read();
  membership_plan result{.attacks = reader.read_attacks()};
  if (scenario.has_offline_clients())
    result.availability = locations.locate("availability.file", [&] {
      return std::make_shared<online_times>(
        scenario.availability.read_online_times(scenario.nodes));
    });
  if (!scenario.is_elastic()) {
    for (const auto& key : locations.changed_in("membership"))
      locations.refuse(
        key,
        "it requires elastic membership (membership.elastic); remove this key");
    result.crashes = crash_times(faults);
    return result;
  }

  // Elastic membership: collect the rules by which the membership actor
  // rebuilds the graph and its mixing weights for each view.
  if (scenario.nodes > elastic_nodes_max)
    locations.refuse(
      "nodes.count",
      fmt::format("elastic membership supports at most {} nodes; disable it, "
                  "and use only faults that crash a single node",
                  elastic_nodes_max));
  reject_static_weights(scenario, locations);
  reject_joining_servers(scenario, locations);
  if (!result.availability)
    add_availability(scenario, locations, faults);
  auto rules = std::make_shared<membership_rules>();
  auto is_peer_to_peer = scenario.protocol.factory()->servers().servers == 0;
  auto uses_all_edges = communication.schedule->uses_all_edges();
  rules->graph = {topology.out,
                  topology.in(),
                  topology.directed,
                  scenario.mixing == "uniform",
                  scenario.lazy,
                  scenario.heals && is_peer_to_peer && uses_all_edges,
                  scenario.protocol.factory()->forms_ring(),
                  communication.ring};
  if (rules->graph.ring && !scenario.heals)
    locations.refuse("membership.heal",
                     "cannot be false, because ring all-reduce needs a closed "
                     "ring; remove this key");
  for (const auto& scheduled : faults)
    if (scheduled.starts_offline())
      rules->absent.insert(scheduled.nodes.begin(), scheduled.nodes.end());
  if (auto present = scenario.nodes - std::ssize(rules->absent);
      scenario.min_nodes > present)
    locations.refuse(
      "membership.min_nodes",
      fmt::format("exceeds the {} nodes that the run starts with", present));
  rules->faults = std::move(faults);
  rules->adaptive = scenario.failure_timeout == "adaptive";
  if (!rules->adaptive)
    locations.locate("membership.failure_timeout", [&] {
      rules->deadline = parse_duration(scenario.failure_timeout);
    });
  rules->min_nodes = std::max(
    scenario.min_nodes, scenario.protocol.factory()->servers().min_workers);
  rules->parts = samples.describe_model().parts;
  rules->is_aligned
    = samples.data.train != nullptr && samples.data.train->loading().is_aligned;
  auto is_present = [&](int64_t id) {
    return !rules->absent.contains(static_cast<node_id>(id));
  };
  if (auto loss = find_lost_part(rules->parts, is_present))
    locations.refuse("task.python",
                     fmt::format("at the start of the run, {}", *loss));
  rules->restore_own_state = scenario.state_from == "file";
  if (rules->restore_own_state && !is_peer_to_peer)
    locations.refuse("membership.state_from",
                     "is not supported with parameter servers, because workers "
                     "pull their parameters");
  if (scenario.departed_data == "redistribute")
    result.resharding
      = make_resharding_data(scenario, samples, length.sampling, *rules);
  result.rules = std::move(rules);
  return result;
}

trace_summary summarize_trace(const run_plan& plan) {
  trace_summary result;
  auto add = [&](online_times::status at_start) {
    if (at_start.until < result.first_change.value_or(online_times::never))
      result.first_change = at_start.until;
    if (!at_start.is_online && at_start.until == online_times::never)
      ++result.never_available;
  };
  if (const auto& times = plan.training.availability) {
    for (node_id client = 0; client < plan.scenario.nodes; ++client)
      add(times->at(client, {}));
  } else if (plan.membership != nullptr) {
    for (const auto& absence : plan.membership->faults)
      if (absence.kind == fault_kind::unavailable)
        add({!absence.starts_offline(),
             absence.starts_offline()
               ? absence.lasts.value_or(online_times::never)
               : absence.at});
  }
  return result;
}

} // namespace caps
