// The configuration of one distributed training run. `scenario::visit` declares
// each table and key once, for the parser, the TOML writer and the generated
// reference. A non-default value of a key that is marked as conflicting is an
// error.

#include "runtime/scenario/scenario.hpp"

#include "models/tensor/threads.hpp"
#include "runtime/scenario/source_files.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

scenario::scenario(const components& registry)
  : messages(registry.messages), topology(registry.topologies, "ring"),
    communication(registry.exchange_schedules, "every_step"),
    data(registry.datasets, "fashion_mnist"),
    partition(registry.partitions, "iid"), model(registry.models, "lenet5"),
    optimizer(registry.optimizers, "sgd"),
    lr_schedule(registry.schedules, "constant"),
    protocol(registry.protocols, "dsgd"),
    sources(source_files::being_parsed()) {}

bool scenario::is_elastic() const {
  // Fixed membership can handle only Byzantine nodes and single crashes at
  // known times.
  return elastic || (!availability.file.empty() && !has_offline_clients())
         || std::ranges::any_of(faults, [](const node_fault& injected) {
              return !injected.is_byzantine()
                     && (injected.kind != "crash" || !injected.rate.empty()
                         || !injected.nodes.empty());
            });
}

bool scenario::has_offline_clients() const {
  return !availability.file.empty() && !availability.crashes_clients
         && protocol.factory()->servers().rounds;
}

progress_unit scenario::unit() const {
  if (protocol.factory()->servers().rounds)
    return progress_unit::round;
  auto counts_steps
    = steps > 0 || evaluation_every.steps() > 0 || checkpoint_every.steps() > 0
      || snapshot_every.steps() > 0 || protocol.factory()->program();
  return counts_steps ? progress_unit::step : progress_unit::epoch;
}

std::string scenario::model_name() const {
  // `program` is set if the nodes run a user's own script (`caps_runtime
  // launch`) in place of the scenario's model and data.
  if (auto program = protocol.factory()->program())
    return *program;
  return task.python.empty() ? model.name() : entry_point_name(task.python);
}

std::string scenario::data_name() const {
  if (protocol.factory()->program())
    return "its own data";
  return task.python.empty() ? data.name() : task_data_name;
}

void scenario::compute_on_cpu() {
  device = "cpu";
  for (auto& own : node_overrides)
    own.device.clear();
}

void scenario::visit(scenario_visitor& visitor) {
  visitor.table("", "General settings.", [this](option_visitor& keys) {
    keys.text("name", name, "name of the run; defaults to the file name");
    keys.integer("seed", seed, {.min = 0},
                 "seed for all randomness in the run, except for which samples "
                 "are held out (data.split_seed)");
    keys.choice(
      "cpu_kernels", cpu_kernels, {"native", "portable"},
      "native: the fastest kernels for this CPU, with machine-dependent "
      "rounding; portable: AVX2 kernels, bit-identical across machines");
    keys.integer(
      "intra_op_threads", intra_op_threads,
      {.min = 1, .max = intra_op_threads_max},
      "threads for each tensor operation, as in torch.set_num_threads. More "
      "threads help a large model if there are fewer nodes than cores, but "
      "they change the rounding");
  });
  visitor.table("plugins", "Plugins that provide additional components.",
                [this](option_visitor& keys) {
                  keys.texts("load", plugins,
                             "shared libraries to load, relative to this file");
                });
  visitor.table("nodes", "The training nodes.", [this](option_visitor& keys) {
    keys.integer("count", nodes, {.min = 1, .max = 1'000'000},
                 "number of training nodes, without servers");
  });
  visitor.table(
    "topology", "The communication graph.", [this](option_visitor& keys) {
      topology.describe(keys, "kind");
      keys.choice(
        "mixing", mixing, {"metropolis_hastings", "uniform", "fastest"},
        "the weight that a node gives each neighbor when it averages; "
        "metropolis_hastings: 1/(1 + the larger degree of the two nodes), "
        "which is doubly stochastic on any undirected graph; uniform: "
        "1/(degree + 1), as in the published D-SGD; fastest: the weights that "
        "maximize the spectral gap");
      keys.boolean(
        "lazy", lazy,
        "use the lazy mixing matrix (I + W)/2, which has no negative "
        "eigenvalues; d_squared requires it on most graphs");
    });
  visitor.table(
    "communication", "When nodes exchange messages and how long they wait.",
    [this](option_visitor& keys) {
      communication.describe(keys, "kind");
      keys.choice("mode", mode, {"auto", "sync", "async", "overlap"},
                  "whether peers wait for each other; sync: a node waits for "
                  "all messages that are due; async: the node that starts an "
                  "exchange waits for the reply, which its neighbor sends at "
                  "once; overlap: no node waits; auto: the protocol's default, "
                  "which is sync for all peer protocols except ad_psgd");
      keys.real(
        "dual_relaxation", dual_relaxation,
        {.min = 0, .max = 1, .min_open = true},
        "damps the dual variables of ADMM and PDMM in overlap mode. With this "
        "value as theta, a received dual is applied as z = (1 - theta) z + "
        "theta z_received. A value of 1 is unstable under latency");
      keys.text("timeout", exchange_timeout,
                "silence after which a node continues without the missing "
                "messages of an exchange. A transfer that advances is not "
                "silence; \"auto\": 10 s, and a neighbor that is computing is "
                "not silent either; a time, such as \"30s\": also skip "
                "stragglers after that time; \"adaptive\": learn such a time "
                "for each neighbor, as the median wait plus 4 median absolute "
                "deviations plus the time of one gradient");
      keys.time("timeout_max", exchange_timeout_max,
                "initial value and upper limit of adaptive timeouts");
      if (exchange_timeout != "adaptive")
        keys.mark_conflicting("timeout_max", "timeout is not \"adaptive\"");
      keys.integer("max_missed", max_missed, at_least(0),
                   "after this many timeouts in a row, a node stops waiting "
                   "for a neighbor until that neighbor responds again; 0: a "
                   "timeout in an exchange between neighbors fails the run, "
                   "and all other waits behave as with 1");
    });
  visitor.table("task", "A model, data and loss defined in Python.",
                [this](option_visitor& keys) { task.describe(keys); });
  visitor.table(
    "data", "Dataset, validation split and augmentation.",
    [this](option_visitor& keys) {
      data.describe(keys, "name");
      keys.file(
        "path", data_path,
        "dataset file or directory, relative to this file; empty: search "
        "CAPS_DATA_DIR and the system dataset directory");
      keys.file(
        "node_path", node_path,
        "gives each node its own training data: a path in which {node} stands "
        "for the node's id, or a folder with one entry per node. data.path is "
        "then the test set; empty: divide data.path among the nodes");
      keys.integers("node_sizes", node_sizes, {.min = 0, .max = 1'000'000'000},
                    "number of training samples in each node's own data. Given "
                    "these sizes, a process loads only the data of the nodes "
                    "that it runs; empty: load the data of all nodes");
      keys.text("schema", data_schema,
                "the format that all data in node_path shares (sample shape, "
                "classes, columns and normalization), as the JSON that `check` "
                "prints; empty: derive it from the test set");
      if (node_path.empty())
        keys.mark_conflicting("schema", "node_path is not set");
      keys.integer("samples_per_node", samples_per_node, at_least(0),
                   "use only this many samples of each node's shard (its part "
                   "of the training data); 0: the whole shard");
      keys.integer("validation", validation, at_least(0),
                   "number of training samples held out for validation");
      keys.integer(
        "folds", folds, {.min = 0, .max = 1'000'000},
        "number of folds for k-fold cross-validation; 0 disables it");
      keys.integer("fold", fold, at_least(0),
                   "zero-based index of the validation fold");
      if (folds > 0)
        keys.mark_conflicting("validation",
                              "folds already determines the validation split");
      else
        keys.mark_conflicting("fold", "folds is 0");
      keys.integer("split_seed", split_seed, {.min = -1},
                   "seed that decides which samples are held out for testing "
                   "and validation; -1: the run's seed, as in runs that were "
                   "stored without this key");
      keys.integer(
        "crop_padding", crop_padding, {.min = 0, .max = 64},
        "augmentation: zero padding on each side before a random crop "
        "to the original size");
      keys.boolean("flip", flip, "augmentation: random horizontal flip");
    });
  visitor.table(
    "partition",
    "How the training data is sharded across nodes (IID or non-IID).",
    [this](option_visitor& keys) { partition.describe(keys, "kind"); });
  visitor.table(
    "model", "Model architecture, initialization and device.",
    [this](option_visitor& keys) {
      model.describe(keys, "name");
      keys.choice("initialization", initialization, {"uniform_fan_in", "he"},
                  "weight initialization: uniform_fan_in (PyTorch's "
                  "default) or he (He et al. 2015)");
      keys.boolean("shared_init", shared_init,
                   "initialize all nodes with the same weights");
      keys.file(
        "init_from", init_from,
        "initial checkpoint for all nodes: a safetensors state_dict from "
        "a run or from PyTorch (Python models also accept torch.save "
        "files and PEFT's adapter_model.safetensors); empty: random "
        "initialization, or the weights of the task");
      init_from_digest.describe(keys, "init_from_digest", "model.init_from",
                                init_from);
      keys.inline_table("parameter_roles", parameter_roles,
                        "changes the role of parameters, which tells "
                        "optimizers and compressors what a tensor is for. It "
                        "maps glob patterns to roles, such as { \"head.*\" = "
                        "\"output\" }. `check` prints the current roles");
      keys.inline_table(
        "tensors", tensors,
        "chooses which tensors the nodes share, keep to themselves or freeze. "
        "It maps glob patterns for names or roles to a policy (shared, "
        "personal, averaged, local or frozen), such as { \"head.*\" = "
        "\"personal\" } or { \"role:norm*\" = \"personal\" }. `check` prints "
        "the current policies");
      keys.choice("dtype", dtype, {"float32", "float64"},
                  "data type of parameters and gradients");
      keys.text(
        "device", device,
        "compute device: cpu, cuda, cuda:N, auto (cuda "
        "if available), or another LibTorch device. For a Python task on a "
        "GPU, it places the nodes' vectors: by default on that GPU, if they "
        "fit");
    });
  visitor.table(
    "target",
    "Predicts the time and traffic of a [large "
    "model](../how_to/large_models.md). The run trains a small proxy model, "
    "but simulates the message sizes and step times of this target model.",
    [this](option_visitor& keys) { target.describe(keys); });
  visitor.table(
    "training", "Training length, batch size and loss.",
    [this](option_visitor& keys) {
      keys.integer("epochs", epochs, at_least(1),
                   "length of the run, in passes over the largest shard (a "
                   "node's part of the training data)");
      keys.integer(
        "steps", steps, at_least(0),
        "optimizer steps per node, instead of epochs; 0: use epochs");
      if (steps > 0)
        keys.mark_conflicting("epochs", "it conflicts with training.steps");
      keys.integer(
        "rounds", rounds, at_least(0),
        "length of a federated run in server updates, instead of epochs; 0: as "
        "many rounds as the client with the largest shard needs for "
        "training.epochs, if it takes part in every round");
      if (rounds > 0)
        keys.mark_conflicting("epochs",
                              "it conflicts with training.rounds; a client's "
                              "epochs per round are protocol.local_epochs");
      keys.time(
        "duration", duration,
        "length of the run as a time, instead of epochs, steps or rounds. It "
        "is simulated time on the virtual clock; 0s: no time limit");
      if (duration.count() > 0)
        for (auto key : {"epochs", "steps", "rounds"})
          keys.mark_conflicting(key, "it conflicts with training.duration");
      keys.integer("batch_size", batch_size, at_least(0),
                   "mini-batch size per node; 0: full batch");
      keys.integer(
        "accumulation_steps", accumulation_steps, {.min = 1, .max = 1'000'000},
        "mini-batches whose gradients are accumulated for one optimizer step");
      keys.real(
        "max_grad_norm", max_grad_norm, {.min = 0},
        "each node clips its accumulated gradient to this global L2 norm, "
        "as clip_grad_norm_ does, before any averaging (unlike "
        "protocol.max_grad_norm); 0 disables clipping");
      keys.boolean(
        "drop_last", drop_last,
        "skip the incomplete last batch of each pass over a shard; a "
        "shard smaller than a batch still forms one batch");
      loss.describe(keys);
    });
  visitor.table("optimizer", "The optimizer.", [this](option_visitor& keys) {
    optimizer.describe(keys, "name");
    keys.inline_table(
      "groups", optimizer_groups,
      "gives some parameters other optimizer options. Each table has "
      "`parameters`, a list of glob patterns, and the options that differ. A "
      "parameter belongs to the first group that matches");
    keys.real("lr_scale", lr_scale, non_negative(),
              "multiplies all learning rates, also those of a task's own "
              "optimizer and scheduler");
  });
  visitor.table(
    "lr_schedule", "The learning rate schedule.",
    [this](option_visitor& keys) { lr_schedule.describe(keys, "kind"); });
  visitor.table(
    "protocol",
    "The distributed training algorithm. Instead of `name`, "
    "`python = \"file.py:Class\"` selects a [protocol written in "
    "Python](../tutorials/own_model.md#protocols-in-python).",
    [this](option_visitor& keys) { protocol.describe(keys, "name"); });
  visitor.table(
    "clock", "Simulated or real time.", [this](option_visitor& keys) {
      keys.choice(
        "kind", clock, {"virtual", "real"},
        "virtual: deterministic simulation in which waiting takes no real "
        "time; real: wall-clock time");
    });
  visitor.table("compute", "Compute time of all nodes.",
                [this](option_visitor& keys) { compute.describe(keys); });
  visitor.tables(
    "node", "Per-node overrides of [compute] and model.device.",
    node_overrides.size(),
    [this](size_t entries) {
      node_overrides.assign(entries, {0, {}, compute});
    },
    [&](size_t i, option_visitor& keys) {
      auto& node = node_overrides[i];
      keys.integer("id", node.id, at_least(0), "node id; required");
      visitor.require("id", "add the node's id, such as id = 0, or set the "
                            "keys for all nodes in [compute]");
      keys.text("device", node.device,
                "compute device of this node; empty: model.device");
      visitor.inheriting(
        keys, [&](option_visitor& own) { node.compute.describe(own); },
        [&](option_visitor& parent) { compute.describe(parent); }, node.given);
    });
  visitor.table(
    "devices",
    "A [table](../tutorials/cross_device.md#the-device-table) of each node's "
    "compute speed and bandwidths.",
    [this](option_visitor& keys) { devices.describe(keys); });
  network.visit(visitor);
  visitor.table("link",
                "Delays and faults of messages. They apply to each edge "
                "independently; for capacity that edges share, use [network].",
                [this](option_visitor& keys) { link.describe(keys); });
  visitor.tables(
    "edge", "Per-edge overrides of [link].", link_overrides.size(),
    [this](size_t entries) {
      link_overrides.assign(
        entries,
        {/*from=*/0, /*to=*/0, /*bidirectional=*/true, /*weight=*/-1, link});
    },
    [&](size_t i, option_visitor& keys) {
      auto& edge = link_overrides[i];
      keys.integer("from", edge.from, at_least(0),
                   "the sending node; required");
      keys.integer("to", edge.to, at_least(0), "the receiving node; required");
      for (auto key : {"from", "to"})
        visitor.require(key, "name both ends, such as from = 0 and to = 1, or "
                             "set the keys for all edges in [link]");
      keys.boolean("bidirectional", edge.bidirectional,
                   "also apply to the reverse direction");
      keys.real("weight", edge.weight, between(-1, 1),
                "the weight that the receiver gives the sender when it "
                "averages. The receiver's weight for itself is adjusted to "
                "make up the difference; negative: use topology.mixing");
      visitor.inheriting(
        keys, [&](option_visitor& own) { edge.link.describe(own); },
        [&](option_visitor& parent) { link.describe(parent); }, edge.given);
    });
  visitor.tables(
    "fault", "A failure or attack to inject into the run.", faults.size(),
    [this](size_t entries) { faults.assign(entries, {}); },
    [&](size_t i, option_visitor& keys) {
      auto& injected = faults[i];
      keys.integer("node", injected.node, at_least(-1),
                   "id of the affected node. Parameter servers are numbered "
                   "after the workers; -1: none. Every fault but heal needs "
                   "node, nodes, link or rate");
      keys.integers("nodes", injected.nodes, at_least(0),
                    "several affected nodes, instead of node. For a network "
                    "partition, list the nodes on one side. With rate, each "
                    "fault hits one of these nodes");
      keys.integers("link", injected.link, at_least(0),
                    "for a network partition, the two endpoints of a single "
                    "edge to cut, instead of nodes");
      keys.choice(
        "kind", injected.kind,
        {"crash", "restart", "pause", "leave", "join", "partition", "heal",
         "byzantine"},
        "crash: stops permanently; restart: crashes and returns without state; "
        "pause: is suspended temporarily; leave: exits gracefully; join: joins "
        "late; partition: cuts nodes off from the rest; heal: ends all "
        "partitions; byzantine: corrupts its gradients from then on; all but "
        "crash and byzantine enable elastic membership");
      keys.time("at", injected.at,
                "when the fault occurs, counted from the start of training (in "
                "simulated time on the virtual clock)");
      keys.time(
        "duration", injected.duration,
        "duration of a restart, pause or partition; 0: a partition lasts "
        "until heal");
      keys.text(
        "rate", injected.rate,
        "repeat the fault as a seeded Poisson process, such as \"1 per 30s\"; "
        "each occurrence hits one of nodes (default: any training node)");
      keys.choice(
        "attack", injected.attack, {"sign_flip", "scaling", "noise"},
        "a Byzantine node replaces its gradient g with -scale g "
        "(sign_flip), scale g (scaling) or g + scale N(0, I) (noise)");
      keys.real("scale", injected.scale, between(0, 1e12),
                "strength of the attack");
      if (!injected.is_byzantine())
        for (auto key : {"attack", "scale"})
          keys.mark_conflicting(key, "kind is not \"byzantine\"");
      else
        keys.mark_conflicting("rate", "a node stays Byzantine");
      auto is = [&](std::string_view kind) { return injected.kind == kind; };
      if (!is("partition"))
        keys.mark_conflicting("link", "it applies only to a partition");
      if (!is("partition") && !is("restart") && !is("pause"))
        keys.mark_conflicting("duration",
                              fmt::format("{} has no duration", injected.kind));
      if (is("partition") || is("heal") || is("join"))
        keys.mark_conflicting("rate",
                              "it does not apply to partition, heal or join");
      if (is("heal"))
        keys.mark_conflicting("nodes", "heal ends all partitions");
      else if (injected.nodes.empty() && injected.link.empty()
               && injected.rate.empty())
        visitor.require("node", is("partition")
                                  ? "name one side, such as nodes = [0, 1], or "
                                    "one edge, such as link = [0, 1]"
                                  : "name the affected node, such as node = 1, "
                                    "or several, such as nodes = [1, 2]");
    });
  visitor.table("availability",
                "A [trace](../how_to/membership.md#availability-traces) "
                "of the times at which nodes come and go.",
                [this](option_visitor& keys) { availability.describe(keys); });
  visitor.table(
    "membership", "Elastic membership and failure handling.",
    [this](option_visitor& keys) {
      keys.boolean(
        "elastic", elastic,
        "let nodes leave and join during the run. The nodes agree on who is "
        "alive, stop waiting for departed nodes, and recompute their mixing "
        "weights. It is enabled automatically if a fault requires it, and by "
        "default with --processes or on hosts");
      keys.text(
        "failure_timeout", failure_timeout,
        "time after which an unresponsive node counts as failed, such as "
        "\"10s\". Crashes are detected immediately; \"adaptive\": 1 s on the "
        "virtual clock, and 1.5 s to 10 s between processes, based on "
        "heartbeats. The default is 10 s if membership is elastic only because "
        "the run uses processes or hosts");
      keys.boolean("heal", heals,
                   "add edges if the live nodes become disconnected; requires "
                   "communication.kind = \"every_step\"");
      keys.choice(
        "data", departed_data, {"keep", "redistribute"},
        "what happens to the samples of a departed node; keep: no other node "
        "trains on them; redistribute: the live nodes take them over from "
        "their next pass, and the steps per epoch stay the same");
      keys.choice("state_from", state_from, {"neighbor", "file"},
                  "where a rejoining peer gets its state; neighbor: from a "
                  "live neighbor; file: from the local file that it saved at "
                  "its last epoch or evaluation, or else from a neighbor");
      keys.integer("min_nodes", min_nodes, at_least(1),
                   "minimum number of live training nodes; with fewer, the run "
                   "fails with exit code 5");
    });
  visitor.table(
    "evaluation", "Evaluation frequency and data.",
    [this](option_visitor& keys) {
      keys.frequency(
        "every", evaluation_every,
        "interval between evaluations; auto: one epoch or federated round, or "
        "a tenth of training.duration if that is set");
      keys.boolean("at_start", evaluation_at_start,
                   "also evaluate the initial weights, as step 0");
      keys.integer(
        "rounds", rounds_every, at_least(0),
        "rounds between consensus distance measurements in rounds.csv; "
        "0 disables them");
      keys.integer(
        "test_samples", test_samples, at_least(0),
        "size of a fixed random subset of the test set to evaluate on; 0: all");
      keys.integer("batch_size", evaluation_batch_setting, at_least(0),
                   "batch size of evaluations. With task.python, the default "
                   "is 0: training.batch_size, or a multiple of up to 256 "
                   "samples if that needs little memory and gives the same "
                   "metrics");
      keys.integer("top_k", evaluation_top_k, at_least(1),
                   "k of the top-k accuracy");
      keys.boolean("mean_model", evaluation_mean_model,
                   "also evaluate the average of all peers' parameters "
                   "(the mean_model_test columns)");
      keys.text(
        "metric", evaluation_metric,
        "primary metric, which ranks checkpoints and study runs: loss, "
        "accuracy, perplexity or a metric of the task; auto: perplexity if "
        "available, else accuracy, else loss");
      keys.choice(
        "mode", evaluation_mode, {"auto", "min", "max"},
        "whether the primary metric is minimized or maximized; auto: use the "
        "known direction of a built-in metric, or the higher_is_better "
        "attribute of a task's metric. Any other metric requires min or max");
      if (evaluation_metric == "auto")
        keys.mark_conflicting("mode", "it requires evaluation.metric");
      keys.boolean("per_client", evaluation_per_client,
                   "evaluate the final model, or each peer's own, on each "
                   "client's test samples, and write clients.csv");
      keys.real(
        "client_holdout", client_holdout, between_open(0, 1),
        "fraction of each node's samples that is held out as its test samples "
        "for per_client; 0: divide the test set by its client ids");
      if (!evaluation_per_client)
        keys.mark_conflicting("client_holdout",
                              "it requires evaluation.per_client");
    });
  visitor.table(
    "stopping",
    "Early stopping. The run ends when an evaluation meets one of these "
    "conditions, and the models of that evaluation are its results.",
    [this](option_visitor& keys) { stopping.describe(keys); });
  visitor.table(
    "privacy",
    "[Differential privacy](../how_to/privacy.md): clipping and noise that "
    "limit what training reveals about the data.",
    [this](option_visitor& keys) { privacy.describe(keys); });
  visitor.table(
    "recording",
    "Contents of the recording, run.caps. A parameter snapshot holds one "
    "node's weights. A run snapshot holds the state of the whole run, from "
    "which `resume` and `fork` continue.",
    [this](option_visitor& keys) {
      keys.choice("level", recording, {"off", "metrics", "events", "payloads"},
                  "metrics: only metrics; events: also every event and its "
                  "effect, and snapshots; payloads: also message contents");
      keys.frequency(
        "snapshot_every", snapshot_every,
        "interval between snapshots of both kinds; 0: record only the initial "
        "and final parameters; auto: about one per epoch or round, and fewer "
        "if they would slow the run down");
      keys.integer(
        "budget", recording_budget, {.min = 0},
        "size in bytes that the recording should stay below. To meet it, the "
        "run records fewer snapshots and finally none. Events are always "
        "recorded, and the latest run snapshot is kept in run.caps-snapshot");
    });
  visitor.table(
    "checkpoint", "Model checkpoints written during the run.",
    [this](option_visitor& keys) {
      keys.frequency(
        "every", checkpoint_every,
        "interval between checkpoints of all nodes in checkpoints/, each with "
        "an evaluation; 0: none. If evaluation.every is a time, this must be a "
        "multiple of it");
      keys.integer("keep", checkpoint_keep, at_least(0),
                   "number of recent checkpoints to keep; 0: all");
      keys.boolean(
        "best", checkpoint_best,
        "save each node's best parameters by evaluation.metric on the "
        "validation set (or else the test set) in checkpoints/best");
      keys.choice(
        "tensors", checkpoint_tensors, {"all", "trained"},
        "what checkpoints and final weight files hold; trained: all but "
        "the frozen tensors, such as the base model of LoRA");
      if (checkpoint_every.count == 0)
        keys.mark_conflicting("keep", "it requires checkpoint.every");
    });
  visitor.table(
    "report", "Reports generated from the results.",
    [this](option_visitor& keys) {
      keys.boolean(
        "html", report_html,
        "write report.html with learning curves, topology and confusion matrix "
        "(confusion.csv), as `caps_runtime report` does");
      keys.boolean(
        "tensorboard", report_tensorboard,
        "write live TensorBoard event files to tensorboard/: per-node "
        "and mean metrics, staleness histograms and hyperparameters");
    });
}

} // namespace caps
