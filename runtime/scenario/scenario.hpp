#pragma once

#include "actors/compute/compute_model.hpp"
#include "actors/evaluation/stopping_options.hpp"
#include "actors/links/link_model.hpp"
#include "actors/observation/progress_unit.hpp"
#include "messages/base/file_digest.hpp"
#include "models/nets/loss.hpp"
#include "models/training/evaluation.hpp"
#include "runtime/scenario/availability_trace.hpp"
#include "runtime/scenario/component.hpp"
#include "runtime/scenario/device_table.hpp"
#include "runtime/scenario/network_options.hpp"
#include "runtime/scenario/plugin/components.hpp"
#include "runtime/scenario/privacy_options.hpp"
#include "runtime/scenario/target_options.hpp"
#include "runtime/scenario/task_options.hpp"

#include <functional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// Receives each table of a scenario from `scenario::visit`. The parser, the
/// TOML writer and the generator of the reference implement this interface, so
/// a key needs only one declaration.
class scenario_visitor {
public:
  using body = std::function<void(option_visitor&)>;

  virtual ~scenario_visitor() = default;

  /// Visits a table. An empty name denotes the top level.
  virtual void table(std::string_view name, std::string_view doc,
                     const body& options) = 0;

  /// Visits an array of tables. A reader calls `resize` with the number of
  /// entries before calling `entry` for each.
  virtual void tables(std::string_view name, std::string_view doc, size_t size,
                      const std::function<void(size_t)>& resize,
                      const std::function<void(size_t, option_visitor&)>& entry)
    = 0;

  /// Declares that an entry must set `key`. Call it within `entry`.
  /// @param advice how to fix an entry that does not
  virtual void require(std::string_view /*key*/, std::string_view /*advice*/) {}

  /// Visits those keys of an entry that default to the keys of another table,
  /// as those of a [[node]] default to [compute]. Call it within `entry`.
  ///
  /// The writer leaves out the values that the entry only inherits. They would
  /// otherwise override a later change of that table, such as a fork's
  /// `--set compute.step_time`.
  /// @param given the keys that the entry sets itself; the reader fills it
  virtual void inheriting(option_visitor& keys, const body& own,
                          const body& /*parent*/,
                          std::set<std::string>& /*given*/) {
    own(keys);
  }
};

/// Per-node overrides, from a [[node]] table.
struct node_override {
  int64_t id = 0;
  /// Empty to use `scenario::device`.
  std::string device;
  compute_model compute;
  /// See `scenario_visitor::inheriting`.
  std::set<std::string> given{};
};

/// Per-edge overrides, from an [[edge]] table.
struct link_override {
  int64_t from = 0;
  int64_t to = 0;
  bool bidirectional = true;
  /// Mixing weight; negative to use the mixing matrix.
  double weight = -1;
  link_model link;
  /// See `scenario_visitor::inheriting`.
  std::set<std::string> given{};
};

/// An injected node or network fault, from a [[fault]] table.
struct node_fault {
  /// -1 if the entry names none.
  int64_t node = -1;
  /// Overrides `node` if not empty.
  std::vector<int64_t> nodes;
  /// Endpoints of a single edge that a network partition cuts, instead of
  /// `nodes`.
  std::vector<int64_t> link;
  std::string kind = "crash";
  std::chrono::nanoseconds at{0};
  std::chrono::nanoseconds duration{0};
  /// Rate of recurring faults, such as "1 per 30s".
  std::string rate;
  /// The attack of a Byzantine node, and its strength.
  std::string attack = "sign_flip";
  double scale = 1;

  bool is_byzantine() const { return kind == "byzantine"; }
};

/// The configuration of one distributed training run, as the user wrote it in
/// TOML. `make_plan` derives the `run_plan` from it, from which the run is
/// built. `visit` declares and documents every field, and drives the parser,
/// the writer and the reference documentation.
struct scenario {
  explicit scenario(const components& registry);

  /// Whether samples are held out as in the runs that were stored without
  /// `data.split_seed`: by the run's seed, and the validation samples first.
  bool splits_by_run() const noexcept { return split_seed < 0; }

  /// The seed that decides which samples are held out.
  uint64_t held_out_seed() const noexcept {
    return static_cast<uint64_t>(splits_by_run() ? seed : split_seed);
  }

  std::string name;
  int64_t seed = 1;
  std::string cpu_kernels = "native";
  int64_t intra_op_threads = 1;
  /// Paths of all loaded plugins, starting with those from the command line.
  std::vector<std::string> plugins;
  /// Message types of these plugins.
  message_registry messages;

  int64_t nodes = 3;
  component<topology_factory> topology;
  std::string mixing = "metropolis_hastings";
  bool lazy = false;

  component<exchange_schedule_factory> communication;
  std::string mode = "auto";
  double dual_relaxation = 0.5;
  std::string exchange_timeout = "auto";
  std::chrono::nanoseconds exchange_timeout_max = std::chrono::seconds{10};
  int64_t max_missed = 3;

  task_options task;

  component<dataset_factory> data;
  std::string data_path;
  /// Each node's own data files, with {node} for its id; empty to divide
  /// `data_path` among the nodes.
  std::string node_path;
  std::vector<int64_t> node_sizes;
  std::string data_schema;
  int64_t samples_per_node = 0;
  int64_t validation = 0;
  int64_t folds = 0;
  int64_t fold = 0;
  /// See `held_out_seed`.
  int64_t split_seed = 1;
  int64_t crop_padding = 0;
  bool flip = false;
  component<partition_factory> partition;

  component<net_factory> model;
  std::string initialization = "uniform_fan_in";
  bool shared_init = true;
  std::string init_from;
  file_digest init_from_digest;
  /// Roles by glob pattern, as an inline TOML table.
  std::string parameter_roles = "{}";
  /// Policies by pattern, as an inline TOML table.
  std::string tensors = "{}";
  std::string dtype = "float32";
  std::string device = "cpu";
  /// The large model whose time and traffic are simulated, if any.
  target_options target;

  /// The length of the run. The next three replace it if they are positive.
  int64_t epochs = 1;
  int64_t steps = 0;
  int64_t rounds = 0;
  std::chrono::nanoseconds duration{0};
  int64_t batch_size = 32;
  int64_t accumulation_steps = 1;
  double max_grad_norm = 0;
  bool drop_last = false;
  loss_options loss;
  component<optimizer_factory> optimizer;
  /// The optimizer's parameter groups, as inline TOML tables. The reader makes
  /// them part of `optimizer`.
  std::string optimizer_groups = "[]";
  double lr_scale = 1;
  component<schedule_factory> lr_schedule;
  component<protocol_factory> protocol;

  std::string clock = "virtual";
  compute_model compute;
  std::vector<node_override> node_overrides;
  device_table devices;
  network_options network;
  link_model link;
  std::vector<link_override> link_overrides;
  std::vector<node_fault> faults;
  bool elastic = false;
  std::string failure_timeout = "adaptive";
  /// Whether edges are added if the live nodes become disconnected.
  bool heals = true;
  std::string departed_data = "keep";
  std::string state_from = "neighbor";
  int64_t min_nodes = 1;
  availability_trace availability;

  /// Reading a scenario replaces "auto" by the interval that it stands for.
  run_interval evaluation_every = run_interval::automatic();
  bool evaluation_at_start = false;
  /// Rounds between measurements of the consensus distance; 0 for none.
  int64_t rounds_every = 0;
  int64_t test_samples = 0;
  /// `evaluation.batch_size`, where 0 lets planning choose, and the size in
  /// use.
  int64_t evaluation_batch_setting = caps::evaluation_batch_size;
  int64_t evaluation_batch_size = caps::evaluation_batch_size;
  int64_t evaluation_top_k = 1;
  bool evaluation_mean_model = true;
  /// Planning resolves these two into `run_plan::metrics`.
  std::string evaluation_metric = "auto";
  std::string evaluation_mode = "auto";
  bool evaluation_per_client = false;
  double client_holdout = 0;

  stopping_options stopping;
  privacy_options privacy;

  std::string recording = "events";
  run_interval snapshot_every = run_interval::automatic();
  /// In bytes.
  int64_t recording_budget = int64_t{1} << 30;

  run_interval checkpoint_every;
  int64_t checkpoint_keep = 0;
  bool checkpoint_best = false;
  std::string checkpoint_tensors = "all";

  bool report_html = false;
  bool report_tensorboard = false;

  /// The user's Python files that this scenario loads, of which the run keeps
  /// copies. No key sets this member, and it is never null.
  std::shared_ptr<source_files> sources;

  /// Whether membership is elastic, either explicitly or because a fault or an
  /// availability trace requires it.
  bool is_elastic() const;

  /// Whether the availability trace takes federated clients offline. With any
  /// other protocol, it crashes the nodes instead.
  bool has_offline_clients() const;

  /// Returns the unit in which the run counts its progress: rounds for a
  /// federated protocol, steps for a launched program or if any length or
  /// period is given in steps, and otherwise epochs.
  progress_unit unit() const;

  /// Returns the unit that labels the evaluations in the outputs.
  progress_unit report_unit() const {
    return evaluation_every.time().count() > 0 ? progress_unit::interval
                                               : unit();
  }

  /// The names of the model and the dataset in outputs.
  std::string model_name() const;
  std::string data_name() const;

  /// Moves all nodes to the CPU.
  void compute_on_cpu();

  /// Declares all tables and options to `visitor`.
  void visit(scenario_visitor& visitor);
};

} // namespace caps
