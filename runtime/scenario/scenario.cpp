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
  return elastic || !availability.file.empty()
         || std::ranges::any_of(faults, [](const node_fault& x) {
              return !x.is_byzantine()
                     && (x.kind != "crash" || !x.rate.empty()
                         || !x.nodes.empty());
            });
}

progress_unit scenario::unit() const {
  if (protocol.factory()->servers().rounds)
    return progress_unit::round;
  auto counts_steps = steps > 0 || evaluation_every_steps > 0
                      || checkpoint_every_steps > 0 || recording_every_steps > 0
                      || protocol.factory()->program();
  return counts_steps ? progress_unit::step : progress_unit::epoch;
}

std::string scenario::model_name() const {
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
  visitor.table("", "General settings.", [this](option_visitor& v) {
    v.text("name", name, "name of the run; defaults to the file name");
    v.integer("seed", seed, {.min = 0}, "seed for all randomness in the run");
    v.choice("cpu_kernels", cpu_kernels, {"native", "portable"},
             "native: the fastest kernels for this CPU, with machine-dependent "
             "rounding; portable: AVX2 kernels, bit-identical across machines");
    v.integer("intra_op_threads", intra_op_threads,
              {.min = 1, .max = intra_op_threads_max},
              "threads for each tensor operation, as in torch.set_num_threads; "
              "for large models on fewer nodes than cores; changes rounding");
  });
  visitor.table("plugins", "Plugins that provide additional components.",
                [this](option_visitor& v) {
                  v.texts("load", plugins,
                          "shared libraries to load, relative to this file");
                });
  visitor.table("nodes", "The training nodes.", [this](option_visitor& v) {
    v.integer("count", nodes, {.min = 1, .max = 1'000'000}, "number of nodes");
  });
  visitor.table(
    "topology", "The communication graph.", [this](option_visitor& v) {
      topology.describe(v, "kind");
      v.choice(
        "mixing", mixing, {"metropolis_hastings", "uniform", "fastest"},
        "mixing matrix; metropolis_hastings: 1/(1 + the larger degree of both "
        "ends), doubly stochastic on any undirected graph; uniform: 1/(degree "
        "+ 1), as in the published D-SGD; fastest: maximizes the spectral gap");
      v.boolean("lazy", lazy,
                "use the lazy mixing matrix (I + W)/2, which has no negative "
                "eigenvalues; d_squared requires it on most graphs");
    });
  visitor.table(
    "communication", "When nodes exchange messages and how long they wait.",
    [this](option_visitor& v) {
      communication.describe(v, "kind");
      v.choice(
        "mode", mode, {"auto", "sync", "async", "overlap"},
        "sync: a node waits for all messages that are due; async: the "
        "initiator of an exchange waits for the reply, which the responder "
        "sends at once; overlap: no node waits; auto: the protocol's default, "
        "which is sync for all peer protocols except ad_psgd");
      v.real(
        "dual_relaxation", dual_relaxation,
        {.min = 0, .max = 1, .min_open = true},
        "theta of ADMM and PDMM in overlap mode: an arriving dual is applied "
        "as z = (1 - theta) z + theta z_received; 1 is unstable under latency");
      v.text("timeout", exchange_timeout,
             "maximum wait per exchange, after which a node continues without "
             "the missing messages; \"adaptive\": per neighbor, the median "
             "wait plus 4 median absolute deviations plus one gradient time");
      v.time("timeout_max", exchange_timeout_max,
             "initial value and upper limit of adaptive timeouts");
      if (exchange_timeout != "adaptive")
        v.mark_conflicting("timeout_max", "timeout is not \"adaptive\"");
      v.integer("max_missed", max_missed, at_least(0),
                "consecutive timeouts after which a neighbor is skipped until "
                "it responds again; 0: the first timeout of an exchange among "
                "neighbors fails the run, and other waits treat it as 1");
    });
  visitor.table("task", "A model, data and loss defined in Python.",
                [this](option_visitor& v) { task.describe(v); });
  visitor.table(
    "data", "Dataset, validation split and augmentation.",
    [this](option_visitor& v) {
      data.describe(v, "name");
      v.file("path", data_path,
             "dataset file or directory, relative to this file; empty: search "
             "CAPS_DATA_DIR and the system dataset directory");
      v.file("node_path", node_path,
             "private training data of each node, with {node} in place of its "
             "id, or a folder with one entry per node; path is then the test "
             "set; empty: path is partitioned");
      v.integers("node_sizes", node_sizes, {.min = 1, .max = 1'000'000'000},
                 "number of private training samples of each node, so that a "
                 "process loads only its own nodes' data; empty: load all");
      v.text("schema", data_schema,
             "sample shape, classes, columns and normalization for node_path, "
             "in JSON as check prints it; empty: fitted on the test set");
      if (node_path.empty())
        v.mark_conflicting("schema", "node_path is not set");
      v.integer("samples_per_node", samples_per_node, at_least(0),
                "training samples per node; 0: the whole shard");
      v.integer("validation", validation, at_least(0),
                "number of training samples held out for validation");
      v.integer("folds", folds, {.min = 0, .max = 1'000'000},
                "number of folds for k-fold cross-validation; 0 disables it");
      v.integer("fold", fold, at_least(0),
                "zero-based index of the validation fold");
      if (folds > 0)
        v.mark_conflicting("validation",
                           "folds already determines the validation split");
      else
        v.mark_conflicting("fold", "folds is 0");
      v.integer("crop_padding", crop_padding, {.min = 0, .max = 64},
                "augmentation: zero padding on each side before a random crop "
                "to the original size");
      v.boolean("flip", flip, "augmentation: random horizontal flip");
    });
  visitor.table(
    "partition",
    "How the training data is sharded across nodes (IID or non-IID).",
    [this](option_visitor& v) { partition.describe(v, "kind"); });
  visitor.table(
    "model", "Model architecture, initialization and device.",
    [this](option_visitor& v) {
      model.describe(v, "name");
      v.choice("initialization", initialization, {"uniform_fan_in", "he"},
               "weight initialization: uniform_fan_in (PyTorch's "
               "default) or he (He et al. 2015)");
      v.boolean("shared_init", shared_init,
                "initialize all nodes with the same weights");
      v.file("init_from", init_from,
             "initial checkpoint for all nodes: a safetensors state_dict from "
             "a run or from PyTorch (Python models also accept torch.save "
             "files and PEFT's adapter_model.safetensors); empty: random "
             "initialization, or the weights of the task");
      init_from_digest.describe(v, "init_from_digest", "model.init_from",
                                init_from);
      v.inline_table("parameter_roles", parameter_roles,
                     "overrides of the roles that `check` prints, by glob "
                     "pattern, such as { \"head.*\" = \"output\" }");
      v.inline_table(
        "tensors", tensors,
        "overrides of the policies that `check` prints (shared, "
        "personal, averaged, local or frozen), by glob pattern "
        "for names or roles, such as { \"head.*\" = \"personal\" } "
        "or { \"role:norm*\" = \"personal\" }");
      v.choice("dtype", dtype, {"float32", "float64"},
               "data type of parameters and gradients");
      v.text("device", device,
             "compute device: cpu, cuda, cuda:N, auto (the first "
             "GPU if available), or another LibTorch device");
    });
  visitor.table("target",
                "A [large model](large_models.md) for which messages and steps "
                "are charged, while the run trains a small proxy.",
                [this](option_visitor& v) { target.describe(v); });
  visitor.table(
    "training", "Training length, batch size and loss.",
    [this](option_visitor& v) {
      v.integer("epochs", epochs, at_least(1), "passes over the largest shard");
      v.integer("steps", steps, at_least(0),
                "optimizer steps per node, instead of epochs; 0: use epochs");
      if (steps > 0)
        v.mark_conflicting("epochs", "it conflicts with training.steps");
      v.integer("rounds", rounds, at_least(0),
                "server updates of a federated protocol, instead of epochs; 0: "
                "as many as give the largest shard these epochs if its client "
                "is in every round");
      if (rounds > 0)
        v.mark_conflicting("epochs",
                           "it conflicts with training.rounds; a client's "
                           "epochs per round are protocol.local_epochs");
      v.time("duration", duration,
             "time on the run's clock at which training ends, instead of "
             "epochs, steps or rounds; 0s: use those");
      if (duration.count() > 0)
        for (auto key : {"epochs", "steps", "rounds"})
          v.mark_conflicting(key, "it conflicts with training.duration");
      v.integer("batch_size", batch_size, at_least(0),
                "mini-batch size per node; 0: full batch");
      v.integer(
        "accumulation_steps", accumulation_steps, {.min = 1, .max = 1'000'000},
        "mini-batches whose gradients are accumulated for one optimizer step");
      v.real("max_grad_norm", max_grad_norm, {.min = 0},
             "each node clips its accumulated gradient to this global L2 norm, "
             "as clip_grad_norm_ does, before any averaging (unlike "
             "protocol.max_grad_norm); 0 disables clipping");
      v.boolean("drop_last", drop_last,
                "skip the incomplete last batch of each pass over a shard; a "
                "shard smaller than a batch still forms one batch");
      loss.describe(v);
    });
  visitor.table("optimizer", "The optimizer.", [this](option_visitor& v) {
    optimizer.describe(v, "name");
    v.inline_table("groups", optimizer_groups,
                   "parameter groups: each has `parameters`, a list of glob "
                   "patterns, and the options of the optimizer that differ for "
                   "them; a parameter belongs to the first group that matches");
    v.real("lr_scale", lr_scale, non_negative(),
           "multiplies all learning rates, also those of a task's own "
           "optimizer and scheduler");
  });
  visitor.table("lr_schedule", "The learning rate schedule.",
                [this](option_visitor& v) { lr_schedule.describe(v, "kind"); });
  visitor.table("protocol",
                "The distributed training algorithm. Instead of `name`, "
                "`python = \"file.py:Class\"` selects a [protocol written in "
                "Python](../runtime/python/README.md#protocols-in-python).",
                [this](option_visitor& v) { protocol.describe(v, "name"); });
  visitor.table("clock", "Simulated or real time.", [this](option_visitor& v) {
    v.choice("kind", clock, {"virtual", "real"},
             "virtual: deterministic simulation in which waiting takes no real "
             "time; real: wall-clock time");
  });
  visitor.table("compute", "Compute time of all nodes.",
                [this](option_visitor& v) { compute.describe(v); });
  visitor.tables(
    "node", "Per-node overrides of [compute] and model.device.",
    node_overrides.size(),
    [this](size_t n) { node_overrides.assign(n, {0, {}, compute}); },
    [this](size_t i, option_visitor& v) {
      v.integer("id", node_overrides[i].id, at_least(0), "node id");
      v.text("device", node_overrides[i].device,
             "compute device of this node; empty: model.device");
      node_overrides[i].compute.describe(v);
    });
  network.visit(visitor);
  visitor.table(
    "link",
    "Delays and faults that are injected on every edge, each on its own.",
    [this](option_visitor& v) { link.describe(v); });
  visitor.tables(
    "edge", "Per-edge overrides of [link].", link_overrides.size(),
    [this](size_t n) { link_overrides.assign(n, {0, 0, true, -1, link}); },
    [this](size_t i, option_visitor& v) {
      auto& x = link_overrides[i];
      v.integer("from", x.from, at_least(0), "the sending node");
      v.integer("to", x.to, at_least(0), "the receiving node");
      v.boolean("bidirectional", x.bidirectional,
                "also apply to the reverse direction");
      v.real("weight", x.weight, between(-1, 1),
             "mixing weight of the sender at the receiver, whose self weight "
             "is adjusted to match; negative: use topology.mixing");
      x.link.describe(v);
    });
  visitor.tables(
    "fault", "Fault injection.", faults.size(),
    [this](size_t n) { faults.assign(n, {}); },
    [this](size_t i, option_visitor& v) {
      auto& x = faults[i];
      v.integer("node", x.node, at_least(0),
                "node id; parameter server ids follow the workers'");
      v.integers("nodes", x.nodes, at_least(0),
                 "several nodes, instead of node; for a partition, the nodes "
                 "on one side; with rate, the candidates for each fault");
      v.integers("link", x.link, at_least(0),
                 "for a partition, the two endpoints of a single edge to cut, "
                 "instead of nodes");
      v.choice(
        "kind", x.kind,
        {"crash", "restart", "pause", "leave", "join", "partition", "heal",
         "byzantine"},
        "crash: stops permanently; restart: crashes and returns without state; "
        "pause: is suspended temporarily; leave: exits gracefully; join: joins "
        "late; partition: cuts nodes off from the rest; heal: ends all "
        "partitions; byzantine: corrupts its gradients from then on; all but "
        "crash and byzantine enable elastic membership");
      v.time(
        "at", x.at,
        "time since training started (simulated time on the virtual clock)");
      v.time("duration", x.duration,
             "duration of a restart, pause or partition; 0: a partition lasts "
             "until heal");
      v.text(
        "rate", x.rate,
        "repeat the fault as a seeded Poisson process, such as \"1 per 30s\"; "
        "each occurrence hits one of nodes (default: any training node)");
      v.choice("attack", x.attack, {"sign_flip", "scaling", "noise"},
               "a Byzantine node replaces its gradient g with -scale g "
               "(sign_flip), scale g (scaling) or g + scale N(0, I) (noise)");
      v.real("scale", x.scale, between(0, 1e12), "strength of the attack");
      if (!x.is_byzantine())
        for (auto key : {"attack", "scale"})
          v.mark_conflicting(key, "kind is not \"byzantine\"");
      else
        v.mark_conflicting("rate", "a node stays Byzantine");
      auto is = [&](std::string_view kind) { return x.kind == kind; };
      if (!is("partition"))
        v.mark_conflicting("link", "it applies only to a partition");
      if (!is("partition") && !is("restart") && !is("pause"))
        v.mark_conflicting("duration",
                           fmt::format("{} has no duration", x.kind));
      if (is("partition") || is("heal") || is("join"))
        v.mark_conflicting("rate",
                           "it does not apply to partition, heal or join");
      if (is("heal"))
        v.mark_conflicting("nodes", "heal ends all partitions");
    });
  visitor.table("availability",
                "A [trace](../actors/membership/README.md#availability-traces) "
                "of the times at which nodes come and go.",
                [this](option_visitor& v) { availability.describe(v); });
  visitor.table(
    "membership", "Elastic membership and failure handling.",
    [this](option_visitor& v) {
      v.boolean(
        "elastic", elastic,
        "enable elastic membership: nodes agree on membership views, stop "
        "waiting for departed nodes, recompute mixing weights, and can rejoin; "
        "enabled automatically if a fault requires it, and by default with "
        "--processes or on hosts");
      v.text("failure_timeout", failure_timeout,
             "failure detection timeout for unresponsive nodes; crashes are "
             "detected immediately; \"adaptive\": 1 s on the virtual clock, "
             "and 1.5 s to 10 s between processes, based on heartbeats; the "
             "default is 10 s if membership is elastic only by default");
      v.boolean("heal", heals,
                "add edges if the live nodes become disconnected; requires "
                "communication.kind = \"every_step\"");
      v.choice(
        "data", departed_data, {"keep", "redistribute"},
        "samples of departed nodes; keep: unused; redistribute: assigned "
        "to the live nodes from their next pass, without changing the "
        "steps per epoch");
      v.choice("state_from", state_from, {"neighbor", "file"},
               "source of a rejoining peer's state: a live neighbor, or (file) "
               "its own local checkpoint from the last epoch or evaluation, "
               "with a neighbor "
               "as fallback");
      v.integer("min_nodes", min_nodes, at_least(1),
                "minimum number of live training nodes; with fewer, the run "
                "fails with exit code 5");
    });
  visitor.table(
    "evaluation", "Evaluation frequency and data.", [this](option_visitor& v) {
      v.integer("every", evaluation_every, at_least(1),
                "epochs between evaluations; rounds with a federated protocol");
      v.integer("every_steps", evaluation_every_steps, at_least(0),
                "steps between evaluations; 0: use every");
      if (evaluation_every_steps > 0)
        v.mark_conflicting("every", "it conflicts with evaluation.every_steps");
      v.time("interval", evaluation_interval,
             "time between evaluations; 0s: use every or every_steps; if none "
             "of the three is set, a tenth of training.duration");
      if (evaluation_interval.count() > 0)
        for (auto key : {"every", "every_steps"})
          v.mark_conflicting(key, "it conflicts with evaluation.interval");
      v.boolean("at_start", evaluation_at_start,
                "also evaluate the initial weights, as step 0");
      v.integer("rounds", rounds_every, at_least(0),
                "rounds between consensus distance measurements in rounds.csv; "
                "0 disables them");
      v.integer(
        "test_samples", test_samples, at_least(0),
        "size of a fixed random subset of the test set to evaluate on; 0: all");
      v.integer(
        "batch_size", evaluation_batch_size, at_least(1),
        "evaluation batch size; a task whose metrics are found to depend on it "
        "gets a warning; with task.python, the default is training.batch_size");
      v.integer("top_k", evaluation_top_k, at_least(1),
                "k of the top-k accuracy");
      v.boolean("mean_model", evaluation_mean_model,
                "also evaluate the average of all peers' parameters "
                "(the mean_model_test columns)");
      v.text(
        "metric", evaluation_metric,
        "primary metric, which ranks checkpoints and study runs: loss, "
        "accuracy, perplexity or a metric of the task; auto: perplexity if "
        "available, else accuracy, else loss");
      v.choice(
        "mode", evaluation_mode, {"auto", "min", "max"},
        "whether the primary metric is minimized or maximized; auto: as the "
        "metric declares, by being built in or with higher_is_better; any "
        "other metric requires min or max");
      if (evaluation_metric == "auto")
        v.mark_conflicting("mode", "it requires evaluation.metric");
      v.boolean("per_client", evaluation_per_client,
                "evaluate the final model, or each peer's own, on each "
                "client's test samples, and write clients.csv");
      v.real("client_holdout", client_holdout, between_open(0, 1),
             "fraction of each node's samples that is held out for per_client; "
             "0: use the client ids of the test set");
      if (!evaluation_per_client)
        v.mark_conflicting("client_holdout",
                           "it requires evaluation.per_client");
    });
  visitor.table("stopping",
                "Early stopping. The models of the evaluation that meets a "
                "condition are the results of the run.",
                [this](option_visitor& v) { stopping.describe(v); });
  visitor.table("privacy", "Differential privacy; see scenarios/privacy.md.",
                [this](option_visitor& v) { privacy.describe(v); });
  visitor.table(
    "recording", "Contents of the recording, run.caps.",
    [this](option_visitor& v) {
      v.choice("level", recording, {"off", "metrics", "events", "payloads"},
               "metrics: only metrics; events: also every event and its "
               "effect, and snapshots; payloads: also message contents");
      v.integer(
        "snapshot_every", recording_snapshots, at_least(0),
        "epochs between parameter snapshots and between run snapshots, from "
        "which forks resume; 0: only the initial and final parameters");
      v.integer("snapshot_every_steps", recording_every_steps, at_least(0),
                "steps between snapshots; 0: use the other snapshot keys if "
                "set, else checkpoint.every_steps or evaluation.every_steps");
      v.integer("snapshot_steps", recording_steps, at_least(0),
                "minimum steps between two snapshots of a node; shorter spans "
                "are cheap to replay");
      v.integer("snapshots_per_epoch", recording_snapshots_per_epoch,
                {.min = 0, .max = 1'000'000},
                "evenly spaced parameter snapshots per epoch; 0: use "
                "snapshot_every and snapshot_steps");
      if (recording_snapshots_per_epoch > 0)
        for (auto key : {"snapshot_every", "snapshot_steps"})
          v.mark_conflicting(key, "it conflicts with snapshots_per_epoch");
      if (recording_every_steps > 0)
        for (auto key :
             {"snapshot_every", "snapshot_steps", "snapshots_per_epoch"})
          v.mark_conflicting(key, "it conflicts with snapshot_every_steps");
      v.integer("budget", recording_budget, {.min = 0},
                "target maximum file size in bytes; snapshots are thinned and "
                "then stopped to meet it, but events are always recorded, and "
                "the latest run snapshot is kept in run.caps-snapshot");
    });
  visitor.table(
    "checkpoint", "Model checkpoints written during the run.",
    [this](option_visitor& v) {
      v.integer("every", checkpoint_every, at_least(0),
                "epochs between checkpoints of all nodes in checkpoints/, "
                "written at evaluations (evaluation.every); with "
                "evaluation.interval, it counts intervals; 0 disables them");
      v.integer("every_steps", checkpoint_every_steps, at_least(0),
                "steps between checkpoints, each with an evaluation and a "
                "snapshot to resume from; 0: use every");
      if (evaluation_interval.count() > 0)
        v.mark_conflicting("every_steps",
                           "the run is evaluated by time, so use "
                           "checkpoint.every, which counts intervals");
      if (checkpoint_every_steps > 0)
        v.mark_conflicting("every", "it conflicts with checkpoint.every_steps");
      v.integer("keep", checkpoint_keep, at_least(0),
                "number of recent checkpoints to keep; 0: all");
      v.boolean("best", checkpoint_best,
                "save each node's best parameters by evaluation.metric on the "
                "validation set (or else the test set) in checkpoints/best");
      v.choice("tensors", checkpoint_tensors, {"all", "trained"},
               "what checkpoints and final weight files hold; trained: all but "
               "the frozen tensors, such as the base model of LoRA");
      if (checkpoint_every == 0 && checkpoint_every_steps == 0)
        v.mark_conflicting("keep",
                           "it requires checkpoint.every or every_steps");
    });
  visitor.table(
    "report", "Reports generated from the results.", [this](option_visitor& v) {
      v.boolean(
        "html", report_html,
        "write report.html with learning curves, topology and confusion matrix "
        "(confusion.csv), as `caps_runtime report` does");
      v.boolean("tensorboard", report_tensorboard,
                "write live TensorBoard event files to tensorboard/: per-node "
                "and mean metrics, staleness histograms and hyperparameters");
    });
}

} // namespace caps
