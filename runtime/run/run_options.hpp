#pragma once

#include "runtime/cluster/hosts/scheduler_options.hpp"
#include "runtime/scenario/plugin/components.hpp"
#include "runtime/scenario/reader.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace caps {

struct external_observer;

/// Selects the processes or hosts of a run.
struct placement_options : scheduler_options {
  /// Number of local processes.
  size_t processes = 1;
  /// Hosts file; empty for a local run or under a scheduler.
  std::filesystem::path hosts;
  /// Place no nodes on the head's host.
  bool head_only = false;
  /// Set if this head was elected; see `run_as_candidate`.
  head_term term{};

  /// Whether this is a cluster run.
  bool on_hosts() const {
    return !hosts.empty() || slurm || !mpi.empty() || kubernetes;
  }
};

/// The options that new and resumed runs share.
struct execution_options : placement_options {
  /// Verbosity of log.txt, from "trace" to "off".
  std::string log_level = "info";
  /// Local port of the Prometheus endpoint.
  std::optional<uint16_t> metrics_port;
  /// Receives the run's events and may cancel it; may be null.
  external_observer* extra_observer = nullptr;
  /// Descriptor of a `json_channel` that receives each row of metrics.csv and
  /// answers whether to end the run; -1 for none.
  int callback_fd = -1;
};

/// Selects a scenario, where it runs and where its results go.
struct run_options : execution_options {
  std::filesystem::path scenario;
  /// Scenario overrides (key=value).
  std::vector<std::string> settings;
  /// Override `seed`, `clock.kind` and `recording.level` unless empty.
  std::optional<int64_t> seed;
  std::string clock;
  std::string record;

  /// Output directory; empty for a new one in runs/.
  std::filesystem::path out;
  /// Overwrite earlier results.
  bool force = false;
  /// Show the run in the browser viewer.
  bool viewer = false;

  /// In a node process: the inherited descriptor of its `launch_spec`.
  int launch_spec_fd = -1;

  /// Returns `settings`, followed by `seed`, `clock` and `record`.
  std::vector<std::string> all_settings() const;
};

/// Loads a scenario and applies the overrides. May re-execute the program to
/// select the scenario's CPU kernels.
/// @throws input_error if the settings are invalid or conflict
loaded_scenario load_run(const run_options& options,
                         const components& registry);

/// Throws `input_error` if a process would have no node.
void check_process_count(const placement_options& options,
                         const scenario& scenario);

/// Returns the hosts of a cluster run, or `nullopt` for a local run.
/// @param job the Slurm, MPI or Kubernetes job that this process is in, if any
/// @throws input_error if options conflict
std::optional<hosts_file> hosts_of(const placement_options& options,
                                   const std::optional<job>& job);

} // namespace caps
