#include "runtime/engine/key_checks.hpp"

#include "runtime/engine/intervals.hpp"
#include "runtime/engine/loaded_task.hpp"
#include "runtime/engine/metric_probe.hpp"
#include "runtime/engine/node_data.hpp"
#include "runtime/engine/plan.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

/// Rejects non-default keys under `key`, unless the protocol was selected with
/// higher precedence.
void refuse(const scenario& x, const std::string& key, const source_map& places,
            std::string_view advice = "remove this key") {
  for (const auto& name : places.changed_in(key)) {
    if (places.overrides_key("protocol.name", name))
      continue;
    throw input_error(fmt::format("{}: {}: is not used by {}; {}",
                                  places.where(name), name, x.protocol.name(),
                                  advice));
  }
}

/// Only federated protocols count rounds, and they count no steps.
void reset_other_units(scenario& x, const source_map& places) {
  auto reset = [&](const char* key, int64_t& value, std::string_view advice) {
    refuse(x, key, places, advice);
    value = 0;
  };
  if (x.unit() != progress_unit::round)
    return reset("training.rounds", x.rounds,
                 "use training.epochs or training.steps");
  reset("training.steps", x.steps,
        "use training.rounds and protocol.local_steps");
  reset("evaluation.every_steps", x.evaluation_every_steps,
        "use evaluation.every, which counts rounds");
  reset("checkpoint.every_steps", x.checkpoint_every_steps,
        "use checkpoint.every, which counts rounds");
  auto snapshots = "use recording.snapshot_every, which counts rounds";
  reset("recording.snapshot_every_steps", x.recording_every_steps, snapshots);
  reset("recording.snapshots_per_epoch", x.recording_snapshots_per_epoch,
        snapshots);
}

/// A default value counts as explicit only on the command line, because the
/// resolved scenario files that runs write list every key.
bool set_on_command_line(const source_map& places, const std::string& key) {
  return places.knows(key) && places.where(key).starts_with("--set");
}

} // namespace

void reject_overridden_keys(const loaded_scenario& loaded) {
  const auto& x = loaded.scenario;
  const auto& places = loaded.places;
  auto reject = [&](const std::string& key, std::string_view reason) {
    if (places.changes(key) || set_on_command_line(places, key))
      throw input_error(
        fmt::format("{}: {}: {}", places.where(key), key, reason));
  };
  for (size_t i = 0; i < x.faults.size(); ++i) {
    const auto& entry = x.faults[i];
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
  if (!x.elastic && x.is_elastic())
    reject("membership.elastic",
           x.availability.file.empty()
             ? "cannot be false: a [[fault]] requires it"
             : "cannot be false: availability.file requires it");
}

void reset_unused_keys(scenario& x, const used_settings& used,
                       const source_map& places) {
  reset_other_units(x, places);
  if (!used.topology) {
    for (const auto& key : places.changed_in("topology"))
      if (key != "topology.mixing" && key != "topology.lazy")
        refuse(x, key, places);
    x.topology.reset();
  }
  if (!used.mixing) {
    refuse(x, "topology.mixing", places);
    refuse(x, "topology.lazy", places);
    x.mixing = "metropolis_hastings";
    x.lazy = false;
    for (size_t i = 0; i < x.link_overrides.size(); ++i) {
      refuse(x, fmt::format("edge[{}].weight", i), places);
      x.link_overrides[i].weight = -1;
    }
  }
  if (!used.optimizer) {
    refuse(x, "optimizer", places);
    refuse(x, "lr_schedule", places);
    x.optimizer.reset();
    x.lr_schedule.reset();
  }
  if (!used.communication) {
    for (const auto& key : places.changed_in("communication"))
      if (!key.starts_with("communication.timeout")
          && key != "communication.max_missed" && key != "communication.mode")
        refuse(x, key, places);
    x.communication.reset();
  }
  if (x.protocol.factory()->servers().servers > 0) {
    refuse(x, "communication.mode", places);
    x.mode = "auto";
  }
  if (!used.shared_init) {
    refuse(x, "model.shared_init", places);
    x.shared_init = true;
  }
  if (!used.buffers) {
    refuse(x, "training.buffers", places);
    x.buffers = "averaged";
  }
  if (!used.consensus) {
    refuse(x, "evaluation.rounds", places);
    refuse(x, "evaluation.mean_model", places);
    x.rounds_every = 0;
    x.evaluation_mean_model = true;
  }
}

void throw_duplicate_entry(std::string_view table, const std::string& what,
                           size_t first, size_t second,
                           const source_map& places) {
  auto place
    = [&](size_t i) { return places.where(fmt::format("{}[{}]", table, i)); };
  throw input_error(
    fmt::format("{}: {}: duplicate [[{}]] for {}; the first is at {}",
                place(second), table, table, what, place(first)));
}

int64_t schedule_units(const run_plan& plan) {
  const auto& e = plan.training;
  auto steps = e.steps_total();
  if (e.steps == 0 && !e.protocol->servers().workers_update)
    for (const auto& node : plan.nodes)
      steps = std::max(steps, e.steps_total() * node.updates_per_step);
  switch (e.rates->unit()) {
    case schedule_unit::epoch:
      return (e.steps_total() + e.steps_per_epoch - 1) / e.steps_per_epoch;
    case schedule_unit::round:
      return std::max<int64_t>(1, steps / e.communication.schedule->round());
    case schedule_unit::step:
      break;
  }
  return steps;
}

namespace {

void warn_unreached_milestones(const run_plan& plan, source_map& places) {
  auto units = schedule_units(plan);
  auto unit = plan.training.rates->unit();
  if (plan.training.unit == progress_unit::round)
    unit = schedule_unit::round;
  auto name = unit == schedule_unit::epoch   ? "epoch"
              : unit == schedule_unit::round ? "round"
                                             : "step";
  auto hint = unit == schedule_unit::epoch && plan.scenario.steps > 0
                ? "; to count steps, set lr_schedule.unit = \"step\""
                : "";
  for (const auto& x : plan.training.rates->goals())
    if (x.position > units)
      places.warn(
        "lr_schedule." + x.option,
        fmt::format("is never completed: it needs {} {}s, but the run has {}{}",
                    x.position, name, units, hint));
}

void warn_of_lossy_links(const scenario& x, source_map& places) {
  if (x.protocol.factory()->tolerates_drops())
    return;
  auto text = x.protocol.name() + " does not tolerate dropped messages";
  if (x.link.drop > 0)
    return places.warn("link.message_loss", text);
  for (size_t i = 0; i < x.link_overrides.size(); ++i)
    if (x.link_overrides[i].link.drop > 0)
      places.warn(fmt::format("edge[{}].message_loss", i), text);
}

void warn_of_idle_trace(const run_plan& plan, source_map& places) {
  if (plan.scenario.availability.file.empty())
    return;
  auto has_absence = false;
  int64_t unused = 0;
  for (const auto& x : plan.membership->faults)
    if (x.kind == fault_kind::unavailable) {
      has_absence = true;
      unused += x.starts_offline() && !x.lasts ? 1 : 0;
    }
  if (!has_absence)
    places.warn("availability.file",
                "has no effect: all nodes are always available");
  if (unused > 0)
    places.warn("availability.file",
                fmt::format("never makes {} of the {} nodes available; lower "
                            "nodes.count or availability.start",
                            unused, plan.scenario.nodes));
}

/// Warns if peers would time out in every exchange and use stale messages.
void warn_of_late_messages(const run_plan& plan, source_map& places) {
  const auto& e = plan.training;
  auto mode = e.communication.mode;
  auto trips = mode == communication_mode::async ? 2 : 1;
  auto on_link = plan.scenario.link.latency;
  auto on_network = plan.scenario.network.latency;
  if (e.servers.empty() && mode != communication_mode::overlap
      && trips * (on_link + on_network) > e.communication.timeout)
    places.warn(on_network > on_link ? "network.latency" : "link.latency",
                fmt::format("{} exceeds the communication timeout ({}), so "
                            "nodes stop waiting before messages arrive",
                            trips == 2 ? "a round trip" : "the latency",
                            to_text(e.communication.timeout)));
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
  if (!has_latency
      && !any_link([](const auto& x) { return x.packet_loss > 0; }))
    for (auto key : {"network.congestion_control", "network.max_window"})
      result.emplace_back(key, "[network] has no latency or packet loss");
  return result;
}

/// Warns of values that the run limits or rounds.
void find_clamped_keys(const run_plan& plan, int64_t largest_shard,
                       source_map& places) {
  const auto& x = plan.scenario;
  auto warn = [&](const std::string& key, bool clamped,
                  const std::string& text) {
    if (clamped && (places.changes(key) || set_on_command_line(places, key)))
      places.warn(key, text);
  };
  auto samples = x.samples_per_node > 0
                   ? std::min(x.samples_per_node, largest_shard)
                   : largest_shard;
  warn("training.batch_size", x.batch_size > samples,
       fmt::format("is reduced: no node has more than {} samples", samples));
  const auto& e = plan.training;
  auto never_reached
    = e.unit == progress_unit::round
        ? fmt::format("is never reached: the run has {} rounds", e.length())
      : x.steps > 0
        ? fmt::format("is never reached: training.steps is {}", x.steps)
        : fmt::format("is never reached: training.epochs is {}", x.epochs);
  auto no_checkpoint = intervals_of(plan).checkpoint > e.length();
  auto unit_hint
    = x.steps > 0 ? ", and this key counts epochs; use checkpoint.every_steps"
                  : "";
  warn("checkpoint.every", no_checkpoint, never_reached + unit_hint);
  warn("checkpoint.every_steps", no_checkpoint, never_reached);
  warn("recording.snapshot_every_steps",
       x.recording_every_steps > e.steps_total(), never_reached);
  warn("link.duplicate", x.clock == "real" && x.link.duplicate > 0,
       "disables run snapshots on the real clock, so `resume` would restart "
       "from the beginning");
  auto round = e.servers.empty() ? 1 : x.protocol.factory()->local_steps();
  auto within_round
    = fmt::format("the server's model changes only once per round; use a "
                  "multiple of protocol.local_steps ({})",
                  round);
  warn("evaluation.every_steps", x.evaluation_every_steps % round != 0,
       within_round);
  warn("checkpoint.every_steps", x.checkpoint_every_steps % round != 0,
       within_round);
  auto batches = x.batch_size > 0 ? (samples - 1) / x.batch_size + 1 : 1;
  warn("training.accumulation_steps", x.accumulation_steps > batches,
       fmt::format("is reduced to the mini-batches per epoch ({})", batches));
  warn("checkpoint.every",
       e.unit == progress_unit::epoch
         && x.checkpoint_every % x.evaluation_every != 0,
       fmt::format("checkpoints are delayed until the next evaluation; use a "
                   "multiple of evaluation.every ({})",
                   x.evaluation_every));
  auto classes = plan.data.train->shape().classes;
  warn(
    "evaluation.top_k", classes > 0 && x.evaluation_top_k >= classes,
    fmt::format("every prediction counts as correct: the data has {} classes",
                classes));
  warn("protocol.metric",
       places.changes("protocol.metric") && !has_training_accuracy(plan),
       "training reports no accuracy, so it counts as 0; use \"loss\"");
  auto min_workers = x.protocol.factory()->servers().min_workers;
  warn("membership.min_nodes", x.min_nodes < min_workers,
       fmt::format("is raised to protocol.min_workers ({})", min_workers));
}

/// Warns of keys that a Python task replaces, or that only apply to one.
void find_task_conflicts(const run_plan& plan, source_map& places) {
  auto idle = [&](const std::string& key, std::string_view why,
                  std::initializer_list<std::string_view> except = {}) {
    for (const auto& name : places.changed_in(key))
      // A task may replace the model and data of an included scenario.
      if (std::ranges::count(except, name) == 0
          && !places.overrides_key("task.python", name))
        places.warn(name, fmt::format("has no effect: {}", why));
  };
  if (!uses_python(plan.scenario))
    idle("task", "task.python is not set");
  if (plan.scenario.task.python.empty())
    return;
  idle("data", "the task provides the data",
       {"data.samples_per_node", "data.validation", "data.folds", "data.fold",
        "data.node_sizes"});
  idle("model", "the task provides the model",
       {"model.init_from", "model.init_from_digest", "model.dtype",
        "model.device", "model.parameter_roles"});
  for (auto key : {"training.loss", "training.label_smoothing"})
    idle(key, "the task provides the loss");
  if (!plan.data.node_sizes.empty())
    idle("partition", "the task provides the data of each node");
}

/// Warns of unused keys that the command line sets to their default value.
/// `reset_unused_keys` accepts these, since they can reset a file's value.
void find_unused_defaults(const run_plan& plan, source_map& places) {
  const auto& chosen = plan.scenario.protocol;
  auto used = chosen.factory()->uses(plan.training.communication);
  auto warn = [&](const std::string& key, bool is_used) {
    if (!is_used && set_on_command_line(places, key))
      places.warn(key, fmt::format("is not used by {}", chosen.name()));
  };
  warn("topology.kind", used.topology);
  warn("topology.mixing", used.mixing);
  warn("optimizer.name", used.optimizer);
  warn("optimizer.lr", used.optimizer);
  warn("training.buffers", used.buffers);
}

} // namespace

std::vector<std::string> find_ineffective_keys(const run_plan& plan,
                                               source_map places) {
  const auto& x = plan.scenario;
  auto idle = [&](const std::string& key, bool is_idle, std::string_view why) {
    if (is_idle)
      for (const auto& name : places.changed_in(key))
        places.warn(name, fmt::format("has no effect: {}", why));
  };
  auto peers = plan.training.servers.empty();
  auto never_waits = peers && x.mode == "overlap";
  idle("communication.max_missed", never_waits,
       "nodes never wait with mode = \"overlap\"");
  idle("communication.dual_relaxation",
       !never_waits
         || !x.protocol.factory()->uses(plan.training.communication).duals,
       "only ADMM and PDMM with mode = \"overlap\" relax duals");
  int64_t largest = 0;
  for (const auto& shard : plan.node_shards)
    largest = std::max(largest, static_cast<int64_t>(shard.size()));
  idle("data.samples_per_node", x.samples_per_node >= largest,
       fmt::format("the largest shard has {} samples", largest));
  auto weights = shard_weights(plan.training, plan.training.shard_sizes);
  idle("protocol.weighting",
       !peers && !plan.training.shared
         && std::ranges::min(weights) == std::ranges::max(weights),
       "all shards already have the same weight");
  idle("data.fit_on_validation", plan.validation_samples.empty(),
       "there is no validation split");
  idle("partition", reads_node_files(x),
       "data.node_path provides the data of each node");
  idle("partition", !plan.data.clients.train.empty(),
       "data.client_id assigns the samples to the nodes");
  idle("data.path", !x.data.factory()->reads_files(),
       "the dataset is synthetic");
  if (plan.data.test)
    idle("evaluation.test_samples", x.test_samples >= plan.data.test->size(),
         fmt::format("there are {} test samples", plan.data.test->size()));
  auto has_start
    = x.task.python.empty() && plan.training.start_weights.defined();
  auto is_fresh = places.changes("model.fresh") && x.init_from.empty();
  auto preset = "the initial weights are loaded from a file";
  idle("model.initialization", has_start && !is_fresh, preset);
  idle("model.shared_init", has_start, preset);
  idle("evaluation.top_k", plan.data.train->shape().classes == 0,
       "the data has no classes");
  idle("model.initialization", !has_start && x.model.name() == "gpt",
       "gpt has its own initialization");
  idle("lr_schedule.unit", plan.training.unit == progress_unit::round,
       "the schedule of a federated run counts rounds");
  idle("training.drop_last", x.batch_size <= 1, "every batch is complete");
  idle("training.buffers", plan.model->layout().buffer_numel() == 0,
       "the model has no buffers");
  auto level = fmt::format("level is \"{}\"", x.recording);
  idle("recording.budget", x.recording == "off", level);
  for (auto key :
       {"recording.snapshot_every", "recording.snapshot_steps",
        "recording.snapshots_per_epoch", "recording.snapshot_every_steps"})
    idle(key, x.recording == "off" || x.recording == "metrics", level);
  for (std::string key : {"step_time", "step_time_std"}) {
    auto real = x.clock == "real";
    auto why = "the real clock uses the actual compute time";
    idle("compute." + key, real, why);
    for (size_t i = 0; i < x.node_overrides.size(); ++i)
      idle(fmt::format("node[{}].{}", i, key), real, why);
  }
  for (size_t i = 0; i < x.link_overrides.size(); ++i)
    idle(fmt::format("edge[{}].bidirectional", i), plan.topology.directed,
         "the topology is directed");
  for (const auto& [key, why] : ineffective_network_keys(plan))
    idle(key, true, why);
  warn_of_lossy_links(x, places);
  warn_of_idle_trace(plan, places);
  warn_of_late_messages(plan, places);
  warn_unreached_milestones(plan, places);
  auto round = x.protocol.factory()->local_steps();
  auto steps = plan.training.steps_total();
  if (peers && round > steps)
    places.warn(
      "protocol.local_steps",
      fmt::format("exceeds the run's {} steps, so no round is completed",
                  steps));
  if (places.changes("communication.steps")
      && plan.training.communication.schedule->round() > steps)
    places.warn("communication.steps",
                fmt::format("a round exceeds the run's {} steps", steps));
  find_clamped_keys(plan, largest, places);
  find_unused_defaults(plan, places);
  find_task_conflicts(plan, places);
  return places.warnings();
}

} // namespace caps
