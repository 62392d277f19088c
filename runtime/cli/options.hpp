#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace CLI {
class App;
} // namespace CLI

namespace caps {

/// The selected subcommand.
enum class command : uint8_t {
  run,
  check,
  list,
  document,
  compare,
  study,
  verify,
  merge,
  twin,
  fork,
  resume,
  race,
  diff,
  replay,
  report,
  landscape,
  conform,
  chaos,
  cluster,
  join,
  leave,
  status,
  view,
  topology,
  evaluate,
};

/// Parsed command-line options, before semantic validation.
struct cli_options {
  command what = command::run;
  std::filesystem::path scenario;
  std::filesystem::path out;
  bool force = false;
  std::optional<int64_t> seed;
  std::string clock;
  std::string record;
  std::vector<std::string> settings;
  /// Plugins to load in addition to the scenario's.
  std::vector<std::filesystem::path> plugins;
  /// Load the plugins named in a recording without asking.
  bool trust = false;
  size_t processes = 1;
  /// Hosts file; empty for a local run.
  std::filesystem::path hosts;
  /// The scheduler that provides the hosts: Slurm, MPI (hostfile) or Kubernetes
  /// (pod count).
  bool slurm = false;
  std::filesystem::path mpi;
  std::optional<size_t> kubernetes;
  /// With a scheduler: the cluster directory and the head's port (0 for the
  /// default).
  std::filesystem::path cluster_folder = "cluster";
  uint16_t head_port = 0;
  /// Place no nodes on the head's host.
  bool head_only = false;
  /// Compute threads; 0 for one per core.
  size_t threads = 0;
  /// Local port of the Prometheus endpoint.
  std::optional<uint16_t> metrics_port;
  /// Show the run in the browser viewer.
  bool view = false;
  bool quiet = false;
  bool json = false;
  std::string log_level = "info";
  /// For `list`.
  std::string kind;
  /// For `document`.
  std::string document = "scenario";
  /// For `conform`.
  std::string protocol;
  int64_t limit = 20;
  /// For `compare`.
  std::vector<std::filesystem::path> scenarios;
  /// For `compare` and `study`: number of seeds. In a study, 0 selects all.
  int64_t seeds = 1;
  /// For `study`: substrings of the names of the cells to run; empty for all.
  std::vector<std::string> only;
  /// For `study` and chaos tests: number of concurrent runs.
  size_t jobs = 1;
  /// For chaos tests: run count, first seed, and the 1-based indices of the
  /// sampled faults to inject (empty for all).
  int64_t runs = 1000;
  int64_t first_seed = 1;
  std::vector<int64_t> faults;
  /// Input recording; `resume` also accepts the run directory.
  std::filesystem::path recording;
  /// For `diff`.
  std::filesystem::path other_recording;
  /// For `merge`.
  std::vector<std::filesystem::path> parts;
  /// For calibration: pool the timings of all nodes and of all edges.
  bool pooled = false;
  /// For `fork` and `resume`: re-execute from the first event instead of
  /// restoring a run snapshot.
  bool from_start = false;
  /// For `fork`: the event after which the new settings apply. For `race`: the
  /// last event to examine; 0 for the end of the recording.
  int64_t at = 0;
  /// For `race`: the node, the number of events to examine, the number of races
  /// to simulate, and the gradients per simulation.
  int64_t node = 0;
  int64_t window = 50;
  int64_t plays = 3;
  int64_t gradients = 20;
  /// For `replay`: re-execute and compare with the recording.
  bool verify = false;
  /// For `replay --verify`: the event after which to snapshot and restore all
  /// nodes; 0 for none.
  int64_t resume_at = 0;
  /// For `replay`: debugger commands. For `replay` and `view`: time limit per
  /// command.
  std::vector<std::string> commands;
  std::string time_limit;

  /// For `view`: the HTTP port (0 for a free one), whether to open a browser,
  /// and whether to wait for runs to start or follow a cluster head.
  uint16_t port = 0;
  bool open = false;
  bool live = false;

  /// For `report`, `landscape` and `view`: run directories or recordings.
  std::vector<std::filesystem::path> input_runs;
  /// Export directories for figures (optionally also as PNG), tables and
  /// TensorBoard event files; empty to skip.
  std::filesystem::path charts;
  bool png = false;
  std::filesystem::path tables;
  std::filesystem::path tensorboard;
  /// Models to compute classification metrics for: "all", "mean" or "none";
  /// empty to choose by node count.
  std::string classify;

  /// For `landscape`: directions ("random" or "principal"), trajectories
  /// ("mean", "nodes" or a node ID), split ("train" or "test"), grid points per
  /// axis, sample count (0 for all) and axis range (empty to fit).
  std::string directions = "principal";
  std::string whose = "mean";
  std::string samples_of = "train";
  int64_t grid = 51;
  int64_t samples = 2000;
  std::string range;

  /// For `evaluate`: checkpoint files or directories, split, batch size, and k
  /// for top-k accuracy.
  std::vector<std::filesystem::path> checkpoints;
  std::string evaluated = "test";
  int64_t batch = 100;
  int64_t top = 1;

  /// For `topology`: topology names (empty for all) and node count.
  std::vector<std::string> graph_kinds;
  int64_t graph_nodes = 16;

  /// For `cluster`: "init" and a directory, or "add" and a host name.
  std::string action;
  std::string subject;
  /// For `cluster`, `join`, `status` and `view`: this host's identity
  /// directory.
  std::filesystem::path identity;
  /// For `cluster init`: the name of this host; empty for the system's.
  std::string host_name;
  /// For `join`: the head's address, the enrollment token, the listen address,
  /// and whether to exit after one run.
  std::string head;
  std::string token;
  std::string listen;
  bool once = false;
  /// For `join`: directory for recording shards until the head collects them.
  std::filesystem::path recordings = ".";

  /// In a worker process: the inherited descriptor that holds its
  /// `launch_spec`.
  int launch_spec_fd = -1;

  /// Whether this is a cluster run.
  bool on_hosts() const {
    return !hosts.empty() || slurm || !mpi.empty() || kubernetes;
  }

  /// Returns all key=value overrides, including `--seed`, `--clock` and
  /// `--record`.
  std::vector<std::string> all_settings() const;

  /// Returns `--threads`, or the number of cores by default.
  size_t thread_count() const;
};

/// The options to execute, or an exit code if parsing already handled the
/// request (`--help`, `--version`, a usage error).
struct parsed_command_line {
  std::optional<cli_options> options;
  int code = 0;
};

parsed_command_line parse_command_line(int argc, char** argv);

/// Registers all subcommands and options with `app`, which stores parsed values
/// in `result`.
void describe_command_line(CLI::App& app, cli_options& result);

} // namespace caps
