// Validation across scenario keys, during planning: finds keys that conflict or
// have no effect. A key counts as changed if it differs from its default. A key
// that the protocol does not use is refused or reset to its default; a key that
// merely changes nothing in this run gets a warning. Also has the helpers with
// which other planning steps word their errors.

#include "runtime/engine/planning/key_checks.hpp"

#include "actors/network/network_topology.hpp"
#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/intervals.hpp"
#include "runtime/engine/planning/membership_plan.hpp"
#include "runtime/engine/planning/metric_probe.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/engine/planning/optimizer_plan.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/engine/planning/run_length.hpp"
#include "runtime/scenario/protocol_parts.hpp"

#include <c10/util/accumulate.h>
#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

/// Rejects the non-default keys under `key`, which the protocol does not use. A
/// key is accepted if the protocol was selected with higher precedence, for
/// example by `--set` over a file that was written for another protocol.
void refuse(const scenario& scenario, const std::string& key,
            const source_map& locations,
            std::string_view advice = "remove this key") {
  for (const auto& name : locations.changed_in(key))
    if (!locations.overrides_key("protocol.name", name))
      locations.refuse(name, fmt::format("is not used by {}; {}",
                                         scenario.protocol.name(), advice));
}

/// Refuses or resets the keys that count in the wrong unit. Federated protocols
/// count rounds, and all others count epochs or steps.
void reset_other_units(scenario& scenario, const source_map& locations) {
  auto reset = [&](const char* key, int64_t& value, std::string_view advice) {
    refuse(scenario, key, locations, advice);
    value = 0;
  };
  check_intervals(scenario, locations);
  if (scenario.unit() != progress_unit::round)
    return reset("training.rounds", scenario.rounds,
                 "use training.epochs or training.steps");
  reset("training.steps", scenario.steps,
        "use training.rounds and protocol.local_steps");
}

/// Whether `--set` assigns `key`, even to its default. A default in a file
/// shows no such intent, because the scenario files that runs write list every
/// key.
bool set_on_command_line(const source_map& locations, const std::string& key) {
  return locations.is_set(key) && locations.location(key).starts_with("--set");
}

} // namespace

void reject_overridden_keys(const loaded_scenario& loaded) {
  const auto& scenario = loaded.scenario;
  const auto& locations = loaded.locations;
  auto reject = [&](const std::string& key, std::string_view reason) {
    if (locations.changes(key) || set_on_command_line(locations, key))
      locations.refuse(key, reason);
  };
  for (size_t i = 0; i < scenario.faults.size(); ++i) {
    const auto& entry = scenario.faults[i];
    auto key = fmt::format("fault[{}].node", i);
    if (!entry.nodes.empty() || !entry.link.empty() || entry.kind == "heal")
      reject(
        key,
        "cannot be combined with nodes, link or kind = \"heal\"; remove it");
    if (!entry.rate.empty())
      reject(key,
             fmt::format("cannot be combined with rate; write nodes = [{}]",
                         entry.node));
  }
  if (!scenario.elastic && scenario.is_elastic())
    reject("membership.elastic",
           scenario.availability.file.empty() || scenario.has_offline_clients()
             ? "cannot be false: a [[fault]] requires it"
             : "cannot be false: availability.file requires it");
}

void reset_unused_keys(scenario& scenario, const used_settings& used,
                       const source_map& locations) {
  reset_other_units(scenario, locations);
  // Each group of keys is first checked and then reset, because `refuse`
  // accepts the keys that were written for an overridden protocol.
  if (!used.topology) {
    for (const auto& key : locations.changed_in("topology"))
      if (key != "topology.mixing" && key != "topology.lazy")
        refuse(scenario, key, locations);
    scenario.topology.reset();
  }
  if (!used.mixing) {
    refuse(scenario, "topology.mixing", locations);
    refuse(scenario, "topology.lazy", locations);
    scenario.mixing = "metropolis_hastings";
    scenario.lazy = false;
    for (size_t i = 0; i < scenario.link_overrides.size(); ++i) {
      refuse(scenario, fmt::format("edge[{}].weight", i), locations);
      scenario.link_overrides[i].weight = -1;
    }
  }
  if (!used.optimizer) {
    refuse(scenario, "optimizer", locations);
    refuse(scenario, "lr_schedule", locations);
    scenario.optimizer.reset();
    scenario.optimizer_groups = "[]";
    scenario.lr_scale = 1;
    scenario.lr_schedule.reset();
  }
  if (!used.communication) {
    for (const auto& key : locations.changed_in("communication"))
      if (!key.starts_with("communication.timeout")
          && key != "communication.max_missed" && key != "communication.mode")
        refuse(scenario, key, locations);
    scenario.communication.reset();
  }
  if (scenario.protocol.factory()->servers().servers > 0) {
    refuse(scenario, "communication.mode", locations);
    scenario.mode = "auto";
  }
  if (!used.shared_init) {
    refuse(scenario, "model.shared_init", locations);
    scenario.shared_init = true;
  }
  if (!used.consensus) {
    refuse(scenario, "evaluation.rounds", locations);
    refuse(scenario, "evaluation.mean_model", locations);
    scenario.rounds_every = 0;
    scenario.evaluation_mean_model = true;
  }
}

void throw_duplicate_entry(std::string_view table,
                           const std::string& description, size_t first,
                           size_t second, const source_map& locations) {
  auto place = [&](size_t i) {
    return locations.location(fmt::format("{}[{}]", table, i));
  };
  throw input_error(
    fmt::format("{}: {}: duplicate [[{}]] for {}; the first is at {}",
                place(second), table, table, description, place(first)));
}

std::string how_to_declare(const scenario& scenario,
                           std::string_view capability) {
  if (names_python_protocol(scenario.protocol.name()))
    return fmt::format("add `{} = True` to its class", capability);
  return fmt::format(
    "add `bool {}() const override {{ return true; }}` to its factory",
    capability);
}

namespace {

/// Warns if the run ends before a phase of the learning rate schedule does,
/// such as its warm-up.
void warn_unreached_milestones(const run_plan& plan, source_map& locations) {
  auto unit = plan.training.rates->unit();
  auto is_by_time = unit == schedule_unit::percent;
  if (plan.training.times.has_duration() && !is_by_time)
    return; // the number of steps is unknown
  auto units = schedule_units(plan, unit);
  if (plan.training.unit == progress_unit::round)
    unit = schedule_unit::round;
  auto name = is_by_time                     ? "percent"
              : unit == schedule_unit::epoch ? "epochs"
              : unit == schedule_unit::round ? "rounds"
                                             : "steps";
  auto hint = unit == schedule_unit::epoch
                ? "; to count steps, set lr_schedule.unit = \"step\""
                : "";
  for (const auto& goal : plan.training.rates->goals())
    if (goal.position > units)
      locations.warn(
        "lr_schedule." + goal.option,
        fmt::format("is never completed: it needs {} {}, but the run has {}{}",
                    goal.position, name, units, hint));
}

/// Refuses to lose compressed updates on a one-way edge, which cannot carry the
/// request for a full copy, and notes if the protocol needs every message.
void check_lossy_links(const run_plan& plan, source_map& locations) {
  const auto& scenario = plan.scenario;
  // Lost messages are retransmitted, except in the exchanges between neighbors
  // that [communication] schedules. Only protocols that use those are at risk.
  if (auto factory = scenario.protocol.factory();
      factory->tolerates_drops()
      || !factory->uses(plan.training.communication).communication)
    return;
  auto check = [&](const std::string& key, bool is_one_way) {
    if (is_one_way && parts_of(scenario).compression.compresses)
      locations.refuse(
        key,
        "a compressed update that is lost on a one-way edge cannot be "
        "recovered; use an undirected topology, or remove protocol.compressor");
    locations.note(key, scenario.protocol.name()
                          + " does not tolerate dropped messages");
  };
  if (scenario.link.drop > 0)
    return check("link.message_loss", plan.topology.directed);
  for (size_t i = 0; i < scenario.link_overrides.size(); ++i)
    if (const auto& edge = scenario.link_overrides[i]; edge.link.drop > 0)
      check(fmt::format("edge[{}].message_loss", i),
            !std::ranges::contains(
              plan.topology.out[static_cast<size_t>(edge.to)], edge.from));
}

/// pandas saves an unnamed column with the header "0", which is a valid time.
void warn_of_header_in_trace(const run_plan& plan, source_map& locations) {
  auto check = [&](const std::string& key, const auto& times) {
    if (times && times->size() > 1 && times->front().count() == 0
        && std::ranges::count(*times, times->front()) == 1)
      locations.warn(key, "starts with a time of 0; if that line is the header "
                          "of pandas, replace it with \"seconds\"");
  };
  const auto& first = plan.nodes.front();
  if (first.compute.trace == plan.scenario.compute.trace)
    check("compute.trace", first.compute.trace_times);
  check("link.trace", first.new_link.trace_latencies);
}

/// Warns if `availability.file`, the trace of when each node is online, takes
/// no node offline, or never brings some online.
void warn_of_idle_trace(const run_plan& plan, source_map& locations) {
  if (plan.scenario.availability.file.empty())
    return;
  auto [first_change, never_available] = summarize_trace(plan);
  if (!first_change && never_available == 0)
    locations.warn("availability.file",
                   "has no effect: all nodes are always available");
  if (never_available > 0)
    locations.warn(
      "availability.file",
      fmt::format("never makes {} of the {} nodes available; add rows for "
                  "them, or lower nodes.count or availability.start",
                  never_available, plan.scenario.nodes));
}

/// Warns if peers would time out in every exchange and use stale messages.
void warn_of_late_messages(const run_plan& plan, source_map& locations) {
  const auto& training = plan.training;
  auto mode = training.communication.mode;
  // In async mode, a node waits for its request to arrive and for the reply.
  auto trips = mode == communication_mode::async ? 2 : 1;
  auto on_link = plan.scenario.link.latency;
  auto on_network = plan.scenario.network.latency;
  if (training.servers.empty() && mode != communication_mode::overlap
      && trips * (on_link + on_network) > training.communication.timeout)
    locations.warn(on_network > on_link ? "network.latency" : "link.latency",
                   fmt::format("{} exceeds the communication timeout ({}), so "
                               "nodes stop waiting before messages arrive",
                               trips == 2 ? "a round trip" : "the latency",
                               to_text(training.communication.timeout)));
}

/// Notes if several weight files would consist mostly of the same frozen
/// tensors, such as the base model of LoRA. A user who sets
/// `checkpoint.tensors` to either value has decided, and gets no note.
void note_frozen_copies(const run_plan& plan, source_map& locations) {
  constexpr double frozen_values_min = 1e6; // 4 MB per file in float32
  if (!plan.facts.has_weights || locations.is_set("checkpoint.tensors")
      || plan.scenario.checkpoint_tensors != "all")
    return;
  double frozen_values = 0;
  for (const auto& entry : plan.training.layout().frozen())
    frozen_values += static_cast<double>(c10::multiply_integers(entry.shape));
  auto has_several_files = (plan.scenario.nodes > 1 && plan.result.includes(0)
                            && !plan.result.is_joined())
                           || plan.scenario.checkpoint_every.count > 0
                           || plan.scenario.checkpoint_best;
  if (has_several_files && frozen_values >= frozen_values_min
      && frozen_values > static_cast<double>(plan.facts.parameters))
    locations.note(
      "checkpoint.tensors",
      fmt::format(
        "each weight file will repeat the model's {:.1f} million "
        "frozen values; set checkpoint.tensors = \"trained\" to omit them",
        frozen_values / 1e6));
}

/// Returns the network's keys and tables that cannot matter, with the reason.
std::vector<std::pair<std::string, std::string_view>>
ineffective_network_keys(const run_plan& plan) {
  const auto& network = *plan.training.network;
  if (network.description().hosts.size() == 1)
    return {{"network", "all nodes are on one host"}};
  auto any_link
    = [&](auto has) { return std::ranges::any_of(network.links(), has); };
  auto has_latency
    = any_link([](const auto& x) { return x.latency.count() > 0; });
  std::vector<std::pair<std::string, std::string_view>> result;
  const auto& hosts = network.description().hosts;
  if (std::ranges::all_of(hosts, [](const auto& x) { return x.site == 0u; }))
    for (auto key : {"uplink", "downlink", "latency", "packet_loss"})
      result.emplace_back(fmt::format("site[0].{}", key),
                          "all hosts are in this site");
  if (!any_link([](const auto& x) { return x.capacity != unlimited; }))
    result.emplace_back("network.queueing", "no link has a limited bandwidth");
  if (!has_latency && !any_link([](const auto& link) {
        return link.packet_loss > 0 || link.connection_rate != unlimited;
      }))
    for (auto key : {"network.congestion_control", "network.max_window",
                     "network.connections"})
      result.emplace_back(key, "[network] has no latency or packet loss");
  return result;
}

/// Warns of values that the run limits, rounds or never reaches.
void find_clamped_keys(const run_plan& plan, source_map& locations) {
  const auto& scenario = plan.scenario;
  auto warn
    = [&](const std::string& key, bool clamped, const std::string& text) {
        if (clamped
            && (locations.changes(key) || set_on_command_line(locations, key)))
          locations.warn(key, text);
      };
  // A step cannot use more data than one pass over a shard.
  if (auto pass = longest_pass(plan)) {
    warn("training.batch_size",
         !plan.data.train->loading().has_batch_sampler
           && scenario.batch_size > pass->samples,
         fmt::format("is reduced: no node has more than {} samples",
                     pass->samples));
    warn("training.accumulation_steps",
         scenario.accumulation_steps > pass->batches,
         fmt::format("is reduced to the mini-batches per epoch ({})",
                     pass->batches));
  }
  const auto& training = plan.training;
  // Intervals that are longer than the run. The message names the run's length
  // in the unit in which the user gave it.
  auto never_reached
    = training.times.has_duration()
        ? "is never reached: training.duration is " + to_text(scenario.duration)
      : training.unit == progress_unit::round
        ? fmt::format("is never reached: the run has {} rounds",
                      training.length())
      : scenario.steps > 0
        ? fmt::format("is never reached: training.steps is {}", scenario.steps)
        : fmt::format("is never reached: training.epochs is {}",
                      scenario.epochs);
  auto no_checkpoint
    = intervals_of(plan).checkpoint > plan.facts.length.value_or(count_max);
  auto unit_hint
    = scenario.steps > 0 && scenario.checkpoint_every.epochs_or_rounds() > 0
        ? ", and this interval counts epochs; write \"100 steps\" for steps"
        : "";
  warn("checkpoint.every", no_checkpoint, never_reached + unit_hint);
  warn("checkpoint.tensors",
       scenario.checkpoint_tensors != "all"
         && training.layout().frozen().empty(),
       "has no effect: the model has no frozen tensors");
  warn("recording.snapshot_every",
       scenario.snapshot_every.steps() > training.steps_total(), never_reached);
  warn("link.duplicate",
       scenario.clock == "real" && scenario.link.duplicate > 0,
       "disables run snapshots on the real clock, so `resume` would restart "
       "from the beginning");
  auto round
    = training.servers.empty() ? 1 : scenario.protocol.factory()->local_steps();
  auto within_round
    = fmt::format("the server's model changes only once per round; use a "
                  "multiple of protocol.local_steps ({})",
                  round);
  // A step interval should end where a server's round does.
  warn("evaluation.every", scenario.evaluation_every.steps() % round != 0,
       within_round);
  warn("checkpoint.every", scenario.checkpoint_every.steps() % round != 0,
       within_round);
  auto classes = plan.training.train_shape().classes;
  warn(
    "evaluation.top_k", classes > 0 && scenario.evaluation_top_k >= classes,
    fmt::format("every prediction counts as correct: the data has {} classes",
                classes));
  if (parts_of(scenario).compression.needs_accuracy
      && !has_training_accuracy(plan))
    locations.warn("protocol.metric", "training reports no accuracy, so it "
                                      "counts as 0; use \"loss\"");
  auto min_workers = scenario.protocol.factory()->servers().min_workers;
  warn("membership.min_nodes", scenario.min_nodes < min_workers,
       fmt::format("is raised to protocol.min_workers ({})", min_workers));
}

/// Warns of keys that a Python task replaces, or that only apply to one.
void find_task_conflicts(const run_plan& plan, source_map& locations) {
  auto warn_ineffective
    = [&](const std::string& key, std::string_view reason,
          std::initializer_list<std::string_view> except = {}) {
        for (const auto& name : locations.changed_in(key))
          // A task may replace the model and data of an included scenario.
          if (!std::ranges::contains(except, name)
              && !locations.overrides_key("task.python", name))
            locations.warn(name, fmt::format("has no effect: {}", reason));
      };
  if (plan.scenario.task.python.empty()) {
    warn_ineffective("task", "task.python is not set");
    return;
  }
  warn_ineffective("data", "the task provides the data",
                   {"data.samples_per_node", "data.validation", "data.folds",
                    "data.fold", "data.split_seed", "data.node_sizes"});
  warn_ineffective("model", "the task provides the model",
                   {"model.init_from", "model.init_from_digest", "model.dtype",
                    "model.device", "model.parameter_roles", "model.tensors"});
  for (auto key : {"training.loss", "training.label_smoothing"})
    warn_ineffective(key, "the task provides the loss");
  const auto& loading = plan.data.train->loading();
  if (loading.has_batch_sampler)
    for (auto key : {"training.batch_size", "training.drop_last"})
      warn_ineffective(key, "Task.batch_sampler forms the training batches");
  if (!loading.stream_sizes.empty())
    warn_ineffective("partition", "Task.train is a stream");
  else if (!plan.data.node_sizes.empty())
    warn_ineffective("partition", "the task provides the data of each node");
  else if (loading.is_aligned)
    warn_ineffective("partition", "Task.aligned gives each node all samples");
  if (plan.data.train->size() == 0)
    for (auto key : {"training.batch_size", "training.drop_last"})
      warn_ineffective(key, "the task has no training set");
}

/// Warns of unused keys that the command line sets to their default value.
/// `reset_unused_keys` accepts these, since they can reset a file's value.
void find_unused_defaults(const run_plan& plan, source_map& locations) {
  const auto& chosen = plan.scenario.protocol;
  auto used = chosen.factory()->uses(plan.training.communication);
  auto warn = [&](const std::string& key, bool is_used) {
    if (!is_used && set_on_command_line(locations, key))
      locations.warn(key, fmt::format("is not used by {}", chosen.name()));
  };
  warn("topology.kind", used.topology);
  warn("topology.mixing", used.mixing);
  warn("optimizer.name", used.optimizer);
  warn("optimizer.lr", used.optimizer);
}

} // namespace

findings find_ineffective_keys(const run_plan& plan, source_map locations) {
  const auto& scenario = plan.scenario;
  auto warn_ineffective
    = [&](const std::string& key, bool applies, std::string_view reason) {
        if (applies)
          for (const auto& name : locations.changed_in(key))
            locations.warn(name, fmt::format("has no effect: {}", reason));
      };

  // Communication.
  auto is_peer_to_peer = plan.training.servers.empty();
  auto never_waits = is_peer_to_peer && scenario.mode == "overlap";
  warn_ineffective("communication.max_missed", never_waits,
                   "nodes never wait with mode = \"overlap\"");
  warn_ineffective(
    "communication.dual_relaxation",
    !never_waits
      || !scenario.protocol.factory()->uses(plan.training.communication).duals,
    "only ADMM and PDMM with mode = \"overlap\" relax duals");

  // Data, model and training.
  int64_t largest_shard = 0;
  for (const auto& shard : plan.node_shards)
    largest_shard = std::max(largest_shard, static_cast<int64_t>(shard.size()));
  warn_ineffective(
    "data.samples_per_node", scenario.samples_per_node >= largest_shard,
    fmt::format("the largest shard has {} samples", largest_shard));
  auto weights = shard_weights(plan.training, plan.training.shard_sizes);
  if (auto weighting = parts_of(scenario).weighting)
    warn_ineffective(
      "protocol." + weighting->key,
      plan.facts.has_model && !plan.training.shared
        && !plan.data.train->loading().has_unknown_sizes()
        && weighting->rule != "count" && scenario.privacy.level != "client"
        && std::ranges::min(weights) == std::ranges::max(weights),
      "all shards already have the same weight");
  warn_ineffective("data.fit_on_validation", plan.validation_samples.empty(),
                   "there is no validation split");
  warn_ineffective("data.validation", plan.validation.data != nullptr,
                   "Task.validation is the validation set");
  auto may_split_files
    = scenario.task.python.empty() && scenario.data.factory()->reads_files();
  warn_ineffective(
    "data.split_seed",
    !locations.recorded() && !may_split_files && plan.validation_samples.empty()
      && scenario.client_holdout == 0 && scenario.test_samples == 0,
    "no samples are held out");
  warn_ineffective("partition", reads_node_files(scenario),
                   "data.node_path provides the data of each node");
  warn_ineffective("partition", !plan.data.clients.train.empty(),
                   "data.client_id assigns the samples to the nodes");
  warn_ineffective("data.path", !scenario.data.factory()->reads_files(),
                   "the dataset is synthetic");
  auto scores_holdout = plan.result.are_personal && scenario.client_holdout > 0;
  if (plan.data.test && !scores_holdout)
    warn_ineffective(
      "evaluation.test_samples",
      scenario.test_samples >= plan.data.test->size(),
      fmt::format("there are {} test samples", plan.data.test->size()));
  auto has_start
    = scenario.task.python.empty() && plan.training.start_weights.defined();
  auto preset = "the initial weights are loaded from a file";
  warn_ineffective("model.initialization", has_start, preset);
  warn_ineffective("model.shared_init", has_start, preset);
  warn_ineffective("evaluation.top_k", plan.training.train_shape().classes == 0,
                   "the data has no classes");
  warn_ineffective("model.initialization",
                   !has_start && scenario.model.name() == "gpt",
                   "gpt has its own initialization");
  warn_ineffective("lr_schedule.unit",
                   plan.training.unit == progress_unit::round
                     && !plan.training.times.has_duration(),
                   "the schedule of a federated run counts rounds");
  warn_ineffective("training.drop_last", scenario.batch_size <= 1,
                   "every batch is complete");

  // Recording.
  auto level = fmt::format("level is \"{}\"", scenario.recording);
  warn_ineffective("recording.budget", scenario.recording == "off", level);
  warn_ineffective(
    "recording.snapshot_every",
    scenario.recording == "off" || scenario.recording == "metrics", level);

  // Compute and network.
  for (std::string key : {"step_time", "step_time_std", "trace", "gpu",
                          "peak_tflops", "measure", "memory_bandwidth"}) {
    auto real = scenario.clock == "real";
    auto reason = "the real clock uses the actual compute time";
    warn_ineffective("compute." + key, real, reason);
    for (size_t i = 0; i < scenario.node_overrides.size(); ++i)
      warn_ineffective(fmt::format("node[{}].{}", i, key), real, reason);
  }
  for (size_t i = 0; i < scenario.link_overrides.size(); ++i)
    warn_ineffective(fmt::format("edge[{}].bidirectional", i),
                     plan.topology.directed, "the topology is directed");
  warn_ineffective("network.compression_rates",
                   scenario.clock == "real" || !plan.facts.has_model,
                   "only the simulator's own compressors take this time");
  for (const auto& [key, why] : ineffective_network_keys(plan))
    warn_ineffective(key, true, why);
  const auto& ring = plan.training.communication.ring;
  auto has_one_edge = [](const auto& out) { return out.size() <= 1; };
  auto needs = scenario.protocol.factory()->ring();
  if (needs.orders_by_latency && std::ranges::is_sorted(ring.positions))
    locations.warn("protocol.ring_order",
                   "has no effect: the ids are already in this order");
  else if (needs.orders_by_latency && !ring.sites.empty()
           && scenario.network.matrix.empty())
    locations.warn("protocol.ring_order",
                   "has no effect: only network.matrix could order the sites");
  if (needs.is_hierarchical
      && std::ranges::all_of(plan.topology.out, has_one_edge))
    locations.warn("protocol.allreduce",
                   "has no effect: it needs at least two sites or hosts, and "
                   "several nodes in one of them");

  // Settings that have an effect, but probably not the intended one.
  check_lossy_links(plan, locations);
  warn_of_idle_trace(plan, locations);
  warn_of_header_in_trace(plan, locations);
  warn_of_late_messages(plan, locations);
  note_frozen_copies(plan, locations);
  warn_unreached_milestones(plan, locations);
  auto round = scenario.protocol.factory()->local_steps();
  auto steps = most_steps(plan);
  if (is_peer_to_peer && round > steps)
    locations.warn("protocol.local_steps",
                   fmt::format("exceeds the run's {} steps, so no round is "
                               "completed; lower it, or train longer",
                               steps));
  if (locations.changes("communication.steps")
      && plan.training.communication.schedule->round() > steps)
    locations.warn("communication.steps",
                   fmt::format("a round exceeds the run's {} steps", steps));
  find_clamped_keys(plan, locations);
  find_unused_defaults(plan, locations);
  find_task_conflicts(plan, locations);
  return locations.found();
}

} // namespace caps
