// Implements `caps_runtime check`: plans a run without starting it, and prints
// its resolved settings and estimated cost.

#include "runtime/run/validate_scenario.hpp"

#include "models/data/partition.hpp"
#include "models/data/private_data.hpp"
#include "models/tensor/memory.hpp"
#include "models/tensor/target_model.hpp"
#include "runtime/bridge/transport/gpu_reports.hpp"
#include "runtime/cluster/hosts/cluster_head.hpp"
#include "runtime/engine/planning/client_independence.hpp"
#include "runtime/engine/planning/communication_setup.hpp"
#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/engine/planning/loaded_task.hpp"
#include "runtime/engine/planning/metric_probe.hpp"
#include "runtime/engine/planning/network_plan.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/engine/planning/run_length.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/reporting/outputs/console.hpp"
#include "runtime/reporting/outputs/privacy_report.hpp"
#include "runtime/reporting/outputs/summary.hpp"
#include "runtime/run/resource_estimate.hpp"
#include "runtime/scenario/node_count.hpp"
#include "runtime/scenario/protocol_parts.hpp"
#include "runtime/scenario/topology/degrees.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <toml++/toml.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <numeric>
#include <regex>
#include <sstream>

namespace caps {

namespace {

/// Maximum number of data shards listed individually.
constexpr size_t shards_shown_max = 16;

void print_servers(const run_plan& plan) {
  const auto& servers = plan.training.servers;
  auto described
    = servers.size() == 1
        ? fmt::format("1 parameter server (node {})", servers.front().server)
        : fmt::format("{} parameter servers ({} to {}) of {} to {} parameters",
                      servers.size(), servers.front().server,
                      servers.back().server, servers.front().part.numel,
                      servers.back().part.numel);
  print("# nodes: {} workers (0 to {}), {}; [topology] and [communication] "
        "kind and mode are not used\n",
        plan.scenario.nodes, plan.scenario.nodes - 1, described);
}

void print_clients(const run_plan& plan, const federated_rounds& rounds) {
  auto clients = plan.scenario.nodes;
  print("# nodes: {} clients (0 to {}), of which {} train at a time, and a "
        "server ({})\n",
        clients, clients - 1, rounds.concurrency_of(clients), clients);
  if (rounds.sites > 0)
    print("# sites: {} aggregators ({} to {}), each of {:.4g} consecutive "
          "clients on average\n",
          rounds.sites, clients + 1, clients + rounds.sites,
          static_cast<double>(clients) / static_cast<double>(rounds.sites));
}

void print_graph(const run_plan& plan) {
  auto [low, high] = degrees_of(plan.topology);
  print("# nodes: {}, {}: {} {}, degree {} to {}, connected\n",
        plan.topology.nodes(), plan.scenario.topology.name(),
        plan.topology.edges(),
        plan.topology.directed ? "directed edges" : "edges", low, high);
  if (!plan.facts.uses_mixing)
    return;
  const auto& properties = plan.mixing_properties;
  print("# mixing: {}, {}, spectral gap {}\n", plan.scenario.mixing,
        properties.not_doubly_stochastic.empty()
          ? "doubly stochastic"
          : "not doubly stochastic (" + properties.not_doubly_stochastic + ")",
        properties.spectral_gap
          ? fmt::format("{:.4g}", *properties.spectral_gap)
          : "unknown");
}

/// Prints the optimizers of the task, which the scenario does not show.
void print_task_optimizers(const task_optimizers& optimizers) {
  if (optimizers.inner)
    print("# optimizer: {} of the task, instead of [optimizer]{}\n",
          optimizers.inner->name,
          optimizers.inner->unit ? " and [lr_schedule]" : "");
  if (optimizers.outer)
    print("# outer optimizer: {} of the task, instead of the protocol's\n",
          optimizers.outer->name);
}

void print_privacy(const run_plan& plan) {
  if (plan.training.privacy == nullptr)
    return;
  null_observer no_outputs;
  print("# {}\n", privacy_report{plan, false, no_outputs}.forecast());
}

/// Whether the number of steps cannot be predicted, because the run lasts for a
/// duration on the real clock.
bool has_unknown_steps(const run_plan& plan) {
  return plan.scenario.clock == "real" && plan.training.times.has_duration();
}

/// Whether the size of the files cannot be predicted, because the number of
/// steps or evaluations depends on the real clock.
bool has_unknown_files(const run_plan& plan) {
  return plan.scenario.clock == "real" && plan.training.times.is_enabled();
}

/// Formats a total that is proportional to `estimated_steps`. In a run with a
/// duration, the total is approximate or unknown.
std::string qualified_total(const run_plan& plan, const std::string& figure) {
  if (has_unknown_steps(plan))
    return "unknown";
  return plan.training.times.has_duration() ? "about " + figure : figure;
}

void print_estimate(const run_plan& plan, const run_options& options,
                    const resource_estimate& estimate) {
  auto files = has_unknown_files(plan)
                 ? std::string{"unknown size"}
                 : qualified_total(
                     plan, fmt::format("{} ({} with all files)",
                                       human_bytes(estimate.recording_bytes),
                                       human_bytes(estimate.disk_bytes)));
  auto threads = options.thread_count();
  print("# estimate: {} of memory, a recording of {}, {} on {} thread{}\n",
        human_bytes(estimate.memory_bytes), files,
        human_seconds(estimate.wall_seconds), threads, threads == 1 ? "" : "s");
  if (estimate.gpu_memory_bytes > 0)
    print("# GPU memory: {} and a CUDA context per process, on {}\n",
          human_bytes(estimate.gpu_memory_bytes), gpu_in_use());
  if (auto obstacle = graph_obstacle(); !obstacle.empty())
    print("# steps run without CUDA graphs, because {}\n", obstacle);
  if (estimate.temporary_bytes > 0)
    print(
      "# temporary disk space: {} in TMPDIR, where the clients' models wait\n",
      human_bytes(estimate.temporary_bytes));
  auto limit = static_cast<double>(memory_limit_bytes(options.processes));
  if (estimate.memory_bytes > limit)
    print("# warning: only {} of memory available\n", human_bytes(limit));
  auto free = static_cast<double>(std::filesystem::space(".").available);
  if (estimate.disk_bytes > free && !has_unknown_files(plan))
    print("# warning: only {} of disk space available\n", human_bytes(free));
}

std::string batch_text(const scenario& scenario) {
  return fmt::format(
    "batch size {}{}", scenario.batch_size,
    scenario.accumulation_steps > 1
      ? fmt::format(" x {} accumulated", scenario.accumulation_steps)
      : "");
}

/// Returns the estimated traffic, at the size of the large model of [target] if
/// there is one.
traffic charged_traffic(const run_plan& plan) {
  return traffic_of(plan, plan.training.target.get());
}

/// Returns a remark for the traffic line if the protocol may send another
/// amount than `charged_traffic`.
std::string_view traffic_note(const run_plan& plan) {
  auto first = setting_of(plan, plan.nodes.front(), /*learning_rate=*/0);
  auto compresses = parts_of(plan.scenario).compression.compresses
                    || plan.training.protocol->memory(first).compression < 1;
  if (compresses)
    return ", before compression";
  if (plan.training.target == nullptr
      || plan.training.protocol->cost(first).bytes > 0)
    return "";
  auto is_other_field = [](const field_size& size) {
    return !size.name.starts_with("state/")
           && (!size.elements || size.needs_shapes);
  };
  return std::ranges::any_of(plan.training.protocol->field_sizes(),
                             is_other_field)
           ? ", assuming that all fields are proportional to the model"
           : "";
}

void print_rounds(const run_plan& plan, const federated_rounds& rounds) {
  auto length = estimated_steps(plan);
  auto uploads = rounds.uploads_of(plan.scenario.nodes);
  print("# rounds: {}, each with {} uploads after {:.4g} local steps on "
        "average, {}\n",
        qualified_total(plan, std::to_string(length)), uploads,
        steps_of_all(plan) / static_cast<double>(length)
          / static_cast<double>(uploads),
        batch_text(plan.scenario));
  auto sent = charged_traffic(plan);
  print("# traffic: {:.0f} messages and {} per round, {} in total{}\n",
        sent.messages_per_round, human_bytes(sent.bytes_per_round),
        qualified_total(plan, human_bytes(sent.bytes)), traffic_note(plan));
}

void print_steps(const run_plan& plan) {
  const auto& scenario = plan.scenario;
  auto shared = plan.facts.shares_steps;
  auto has_duration = plan.training.times.has_duration();
  auto steps = estimated_steps(plan);
  auto per_epoch = plan.training.steps_per_epoch;
  auto epochs = scenario.steps > 0 || has_duration
                  ? fmt::format("{:.4g}", static_cast<double>(steps)
                                            / static_cast<double>(per_epoch))
                  : std::to_string(scenario.epochs);
  print("# steps: {} per {}{}{}, {}\n",
        qualified_total(plan, std::to_string(steps)),
        plan.facts.outline.roles.training_role,
        shared         ? " on average, more on faster workers"
        : has_duration ? " on average"
                       : "",
        has_known_epochs(plan) && !has_unknown_steps(plan)
          ? fmt::format(" ({} epochs of {})", epochs, per_epoch)
          : "",
        batch_text(scenario));
  auto sent = charged_traffic(plan);
  print("# traffic: {} messages and {} per round of {} step{}, {} in total{}\n",
        to_text(sent.messages_per_round), human_bytes(sent.bytes_per_round),
        sent.steps_per_round, sent.steps_per_round == 1 ? "" : "s",
        qualified_total(plan, human_bytes(sent.bytes)), traffic_note(plan));
}

void print_cost(const run_plan& plan) {
  const auto& scenario = plan.scenario;
  const auto& layout = plan.model->layout();
  const auto& whole = layout.whole_model();
  auto multiply_adds = plan.model->describe().multiply_adds;
  print("# model: {}, {} {}parameters ({}), {} buffers{}\n",
        scenario.model_name(), layout.numel(),
        layout.numel() < whole.numel() ? "shared " : "",
        human_bytes(vector_bytes(plan)),
        whole.buffer_numel() - whole.attribute_numel(),
        multiply_adds > 0
          ? fmt::format(", {} multiply-adds per sample", multiply_adds)
          : "");
  if (scenario.target.is_set())
    print("# target: {}\n", plan.facts.outline.target_note);
  if (plan.training.times.has_duration())
    print("# duration: {}; {}\n", to_text(scenario.duration),
          has_unknown_steps(plan)
            ? "on the real clock, only the run will tell its totals"
            : "totals follow from the mean step times, as if no node waited");
  if (const auto& rounds = plan.facts.rounds)
    print_rounds(plan, *rounds);
  else
    print_steps(plan);
}

/// Sizes of the data splits. `train` excludes the validation samples.
struct sample_counts {
  int64_t train = 0;
  int64_t validation = 0;
  int64_t test = 0;
};

sample_counts samples_of(const run_plan& plan) {
  auto held_out = std::ssize(plan.validation_samples);
  const auto& streams = plan.data.train->loading().stream_sizes;
  return {streams.empty() ? plan.data.train->size() - held_out
                          : std::reduce(streams.begin(), streams.end()),
          std::ssize(plan.result.validation.common.indices),
          plan.data.test ? plan.data.test->size() : 0};
}

/// The samples of each class, by node; empty if the classes are unknown.
using class_counts = std::vector<std::vector<int64_t>>;

/// Counts the classes in each node's data. This loads, and so validates, the
/// nodes' own (private) data files on this host. Missing data is no error,
/// because its node may run on another host.
/// @param found receives the warnings and notes about that data
class_counts count_classes(const run_plan& plan, findings& found) {
  class_counts result;
  const auto& data = *plan.data.train;
  for (const auto& shard : plan.node_shards) {
    auto node = std::ssize(result);
    auto& counts = result.emplace_back();
    if (!data.is_private()) {
      counts = class_histogram(data, shard);
      continue;
    }
    try {
      auto own = data.load_node(node);
      counts = std::move(own.class_counts);
      for (const auto& text : own.warnings)
        found.warn_of_data(text);
      for (const auto& text : own.notes)
        found.note(text);
    } catch (const missing_node_data& e) {
      found.warn_of_data(e.what());
    } catch (const error& e) {
      // A task can report missing data with any exception.
      if (plan.scenario.task.python.empty())
        throw;
      found.warn_of_data(
        fmt::format("node {} cannot run on this host: {}", node, e.what()));
    }
  }
  return result;
}

void print_shards(const run_plan& plan, const class_counts& classes) {
  auto samples = samples_of(plan);
  const auto& streams = plan.data.train->loading().stream_sizes;
  print("# samples: {} training, {} validation, {} test\n",
        plan.data.train->loading().has_unknown_sizes()
          ? "streamed"
          : std::to_string(samples.train),
        samples.validation, samples.test);
  for (size_t i = 0; i < plan.node_shards.size(); ++i) {
    if (i == shards_shown_max) {
      print("# ... and {} more nodes\n",
            plan.node_shards.size() - shards_shown_max);
      break;
    }
    if (!streams.empty() && !plan.node_shards[i].empty()) {
      print("# node {}: a stream of {} samples\n", i,
            streams[i] > 0 ? std::to_string(streams[i])
                           : "an unknown number of");
      continue;
    }
    const auto& shard = plan.node_shards[i];
    const auto& histogram = classes[i];
    auto limit = plan.scenario.samples_per_node;
    print("# node {}: {} samples{}{}\n", i, shard.size(),
          limit > 0 && limit < std::ssize(shard)
            ? fmt::format(" ({} used)", limit)
            : "",
          histogram.empty()
            ? ""
            : fmt::format(", by class: {}", fmt::join(histogram, " ")));
  }
}

/// Turns "layers.3.weight" into "layers.*.weight".
std::string without_layer_indices(const std::string& name) {
  static const std::regex index{R"((^|\.)\d+(?=\.))"};
  return std::regex_replace(name, index, "$1*");
}

/// Prints each parameter's role. Names that differ only in a layer's index
/// share a line.
void print_roles(const parameter_layout& layout) {
  using group = std::vector<const parameter_entry*>;
  std::vector<std::pair<std::string, group>> groups;
  for (const auto& entry : layout.entries()) {
    auto pattern = without_layer_indices(entry.name);
    auto i = std::ranges::find_if(groups, [&](const auto& other) {
      const auto& member = *other.second.front();
      return other.first == pattern && member.shape == entry.shape
             && member.role == entry.role
             && member.default_role == entry.default_role;
    });
    (i == groups.end() ? groups.emplace_back(pattern, group{}) : *i)
      .second.push_back(&entry);
  }
  print("# parameter roles (model.parameter_roles overrides them):\n");
  for (const auto& [pattern, members] : groups) {
    const auto& first = *members.front();
    print("#   {:<13}{} {}{}{}\n", to_text(first.role),
          members.size() > 1 ? pattern : first.name, shape_text(first.shape),
          members.size() > 1 ? fmt::format(", {} tensors", members.size()) : "",
          first.role == first.default_role
            ? ""
            : fmt::format(", instead of {}", to_text(first.default_role)));
  }
}

struct listed_tensor {
  std::string name;
  tensor_policy policy;
};

std::vector<listed_tensor> list_tensors(const parameter_layout& layout) {
  std::vector<listed_tensor> result;
  for (const auto& entry : layout.entries())
    result.push_back({entry.name, tensor_policy::shared});
  for (const auto& entry : layout.buffers())
    result.push_back({entry.name, entry.policy});
  for (const auto& entry : layout.frozen())
    result.push_back({entry.name, tensor_policy::frozen});
  return result;
}

/// Prints the tensors that are not shared. Names that differ only in a layer's
/// index share a line if they have one policy.
void print_policies(const parameter_layout& layout) {
  std::map<std::string, std::vector<listed_tensor>> groups;
  for (const auto& listed : list_tensors(layout))
    groups[without_layer_indices(listed.name)].push_back(listed);
  std::multimap<tensor_policy, std::string> lines;
  for (const auto& [pattern, members] : groups) {
    auto policy = members.front().policy;
    if (members.size() > 1
        && std::ranges::count(members, policy, &listed_tensor::policy)
             == std::ssize(members))
      lines.emplace(policy,
                    fmt::format("{}, {} tensors", pattern, members.size()));
    else
      for (const auto& listed : members)
        lines.emplace(listed.policy, listed.name);
  }
  lines.erase(tensor_policy::shared);
  print("# tensor policies (model.tensors overrides them): {} are shared\n",
        lines.empty() ? "all tensors" : "unlisted tensors");
  for (const auto& [policy, text] : lines)
    print("#   {:<13}{}\n", to_text(policy), text);
}

json_object graph_json(const run_plan& plan) {
  auto [low, high] = degrees_of(plan.topology);
  const auto& properties = plan.mixing_properties;
  return {{"edges", plan.topology.edges()},
          {"directed", plan.topology.directed},
          {"degree_min", low},
          {"degree_max", high},
          {"doubly_stochastic", properties.not_doubly_stochastic.empty()},
          {"spectral_gap", json_number(properties.spectral_gap)}};
}

/// Returns the resolved scenario as JSON.
json_object scenario_json(const scenario& scenario) {
  auto table = toml::parse(to_toml(scenario));
  std::ostringstream text;
  text << toml::json_formatter(table);
  return json_object::parse(text.str());
}

json_object plan_json(const run_plan& plan, const class_counts& classes,
                      const resource_estimate& costs,
                      const run_options& options) {
  const auto& layout = plan.model->layout();
  auto sent = charged_traffic(plan);
  auto samples = samples_of(plan);
  auto shards = json_object::array();
  const auto& streams = plan.data.train->loading().stream_sizes;
  for (size_t i = 0; i < classes.size(); ++i)
    shards.push_back(
      {{"samples",
        streams.empty() ? std::ssize(plan.node_shards[i]) : streams[i]},
       {"by_class", classes[i]}});
  for (size_t i = 0; i < streams.size(); ++i)
    if (streams[i] == 0 && !plan.node_shards[i].empty())
      shards[i]["samples"] = nullptr;
  auto roles = json_object::array();
  for (const auto& entry : layout.whole_model().entries())
    roles.push_back({{"name", entry.name}, {"role", to_text(entry.role)}});
  auto policies = json_object::array();
  for (const auto& entry : list_tensors(layout))
    policies.push_back(
      {{"name", entry.name}, {"policy", to_text(entry.policy)}});
  auto servers = plan.training.servers.size();
  json_object result{
    {"file", options.scenario.string()},
    {"nodes", plan.scenario.nodes},
    {"servers", servers},
    {"graph", servers > 0 ? json_object(nullptr) : graph_json(plan)},
    {"parameters", layout.numel()},
    {"parameter_bytes", vector_bytes(plan)},
    {"parameter_roles", roles},
    {"tensors", policies},
    {"buffers", layout.whole_model().buffer_numel()
                  - layout.whole_model().attribute_numel()},
    {"multiply_adds", plan.model->describe().multiply_adds},
    {"steps", estimated_steps(plan)},
    {"steps_per_epoch", plan.training.steps_per_epoch},
    {"messages_per_round", sent.messages_per_round},
    {"bytes_per_round", sent.bytes_per_round},
    {"steps_per_round", sent.steps_per_round},
    {"bytes_sent", sent.bytes},
    {"train_samples", samples.train},
    {"validation_samples", samples.validation},
    {"test_samples", samples.test},
    {"shards", shards},
    {"warnings", plan.findings.warnings},
    {"notes", plan.findings.notes},
    {"skipped", json_object::array()},
    {"estimate",
     {{"memory_bytes", costs.memory_bytes},
      {"recording_bytes", costs.recording_bytes},
      {"disk_bytes", costs.disk_bytes},
      {"temporary_bytes", costs.temporary_bytes},
      {"wall_seconds", costs.wall_seconds}}},
    {"scenario", scenario_json(plan.scenario)}};
  if (costs.gpu_memory_bytes > 0)
    result["estimate"]["gpu_memory_bytes"] = costs.gpu_memory_bytes;
  if (const auto& target = plan.training.target)
    result["target"] = {{"parameters", target->layout.numel()},
                        {"note", plan.facts.outline.target_note}};
  if (const auto& inner = plan.optimizers.inner)
    result["task_optimizer"] = inner->name;
  if (const auto& outer = plan.optimizers.outer)
    result["task_outer_optimizer"] = outer->name;
  // Figures that are unknown or do not apply become null.
  if (plan.data.train->loading().has_unknown_sizes())
    result["train_samples"] = nullptr;
  if (!has_known_epochs(plan))
    result["steps_per_epoch"] = nullptr;
  if (plan.training.unit == progress_unit::round) {
    result["rounds"] = estimated_steps(plan);
    result["steps"]
      = steps_of_all(plan) / static_cast<double>(plan.scenario.nodes);
    result["steps_per_epoch"] = result["steps_per_round"] = nullptr;
  }
  for (auto key : {"steps", "rounds", "bytes_sent"})
    if (has_unknown_steps(plan) && result.contains(key))
      result[key] = nullptr;
  if (has_unknown_files(plan))
    for (auto key : {"recording_bytes", "disk_bytes"})
      result["estimate"][key] = nullptr;
  return result;
}

void print_findings(const findings& found) {
  for (const auto& text : found.warnings)
    print("# warning: {}\n", text);
  for (const auto& text : found.notes)
    print("# note: {}\n", text);
}

/// Prints the result for a launched program. There is no estimate, because the
/// cost is unknown until the program runs.
void print_program(const run_plan& plan, const run_options& options) {
  if (options.json)
    return print_json(json_object{{"warnings", plan.findings.warnings},
                                  {"notes", plan.findings.notes},
                                  {"skipped", json_object::array()},
                                  {"scenario", scenario_json(plan.scenario)}});
  print("# {} is a valid scenario\n", options.scenario.string());
  print_findings(plan.findings);
  print_verbatim("\n" + to_toml(plan.scenario));
  flush_standard_output();
}

/// Returns a policy that adds the code that `policy` refuses to `skipped`.
access_policy skipping(access_policy policy, std::vector<resource>& skipped) {
  return [policy = std::move(policy), &skipped](const resource& named) {
    try {
      return !policy || policy(named);
    } catch (const input_error&) {
      if (named.type != resource::kind::code)
        throw;
      skipped.push_back(named);
      return false;
    }
  };
}

/// Runs the steps of `make_plan` that do not depend on the skipped code, and
/// prints what is left.
void validate_without_code(loaded_scenario loaded,
                           const std::vector<resource>& code,
                           const run_options& options) {
  auto& scenario = loaded.scenario;
  const auto& locations = loaded.locations;
  std::vector<std::string> skipped;
  // Skipped code cannot be loaded, but a missing file can still be reported.
  for (const auto& named : code) {
    auto file = entry_point_file(named.name);
    std::error_code unknown;
    // A Flower app is a directory.
    if (named.name.starts_with('/')
        && !std::filesystem::is_directory(named.name, unknown)
        && !std::filesystem::is_regular_file(file.empty() ? named.name : file,
                                             unknown))
      throw input_error(fmt::format("{}: {}: {}: is not a regular file",
                                    named.location, named.key,
                                    file.empty() ? named.name : file));
    skipped.push_back(
      fmt::format("the code in {} = {}", named.key, toml_string(named.name)));
  }
  for (const auto& table : locations.unread_tables())
    skipped.push_back(fmt::format("the keys of [{}]", table));
  // Run each planning step whose tables could all be read.
  auto has_read = [&](std::initializer_list<std::string> tables) {
    return std::ranges::find_first_of(locations.unread_tables(), tables)
           == locations.unread_tables().end();
  };
  if (scenario.task.python.empty() && has_read({"data", "model"}))
    load_task(scenario, locations);
  else
    skipped.emplace_back("the data and the model");
  if (has_read({"topology", "communication", "protocol"})) {
    plan_communication(scenario, locations);
    plan_network(scenario, count_all_nodes(scenario), locations);
  } else {
    skipped.emplace_back("the topology and the network");
  }
  skipped.emplace_back("the remaining checks across tables, and the estimate");
  if (options.json)
    return print_json({{"file", options.scenario.string()},
                       {"warnings", locations.found().warnings},
                       {"notes", locations.found().notes},
                       {"skipped", skipped}});
  print("# {} was checked in part, without running its code; pass --trust if "
        "you trust its source\n",
        options.scenario.string());
  print_findings(locations.found());
  for (const auto& text : skipped)
    print("# skipped: {}\n", text);
  flush_standard_output();
}

} // namespace

exit_code validate_scenario(const run_options& options,
                            const components& registry) {
  setup_phase setup{{}};
  setup.begin("reading the scenario");
  auto hosts = hosts_of(options, job_of(options, !options.hosts.empty()));
  // Code that the user has not trusted is skipped instead of refused, so that a
  // stranger's scenario can be checked safely.
  std::vector<resource> skipped;
  auto cautious = registry;
  cautious.policy = skipping(registry.policy, skipped);
  auto loaded = load_run(options, cautious);
  if (!skipped.empty()) {
    setup.end();
    validate_without_code(std::move(loaded), skipped, options);
    return exit_code::success;
  }

  // Make the checks that a run would make before training.
  auto plan = with_data_schema(make_plan(std::move(loaded), &setup));
  if (!plan.facts.has_model) {
    setup.end();
    print_program(plan, options);
    return exit_code::success;
  }
  require_independence(plan);
  check_selected_metrics(plan);
  auto classes = count_classes(plan, plan.findings);
  setup.end();
  if (hosts)
    check_placement(plan, *hosts);
  else
    check_memory(plan, options.processes);
  if (auto text = describe_omitted_snapshots(plan, hosts ? hosts->all().size()
                                                         : options.processes))
    plan.findings.note(*text);
  if (plan.facts.rounds && plan.facts.rounds->compares_uploads)
    plan.findings.note(
      "the robust rule of protocol.aggregation needs all uploads of a round at "
      "once, so memory grows with the clients per round");
  // The estimate computes a gradient, which can still reject the scenario.
  auto costs
    = estimate_resources(plan, options.thread_count(), options.processes);
  if (const auto& extrapolation = plan.facts.extrapolation) {
    const auto& lengths = extrapolation->lengths;
    // The plan describes only the first short run, but all of them will
    // execute.
    costs.wall_seconds *= std::reduce(lengths.begin(), lengths.end(), 0.0)
                          / static_cast<double>(lengths.front());
    plan.training.steps = extrapolation->full_length; // for the traffic
  }

  // The text output is valid TOML: comments, followed by the resolved scenario.
  if (options.json) {
    print_json(plan_json(plan, classes, costs, options));
    return exit_code::success;
  }
  print("# {} is a valid scenario\n", options.scenario.string());
  print_findings(plan.findings);
  if (plan.training.servers.empty())
    print_graph(plan);
  else if (const auto& rounds = plan.facts.rounds)
    print_clients(plan, *rounds);
  else
    print_servers(plan);
  print_task_optimizers(plan.optimizers);
  print_privacy(plan);
  print_cost(plan);
  print_estimate(plan, options, costs);
  print_shards(plan, classes);
  for (const auto& part : plan.describe_model().parts)
    caps::print("# part {}: {} tensors, on node{} {}\n", part.name,
                part.tensors.size(), part.owners.size() > 1 ? "s" : "",
                fmt::join(part.owners, ", "));
  print_roles(plan.model->layout().whole_model());
  print_policies(plan.model->layout());
  print_verbatim("\n" + to_toml(plan.scenario));
  flush_standard_output();
  return exit_code::success;
}

} // namespace caps
