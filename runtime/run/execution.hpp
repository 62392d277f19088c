#pragma once

#include "runtime/cluster/control/fork_server.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/os/heartbeat.hpp"
#include "runtime/os/memory_meter.hpp"
#include "runtime/run/reported_run.hpp"
#include "runtime/run/run_options.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// The roles that a process takes in a new or resumed run: the head, which
// coordinates it; a node process, which runs some of its nodes; or a host that
// joins the head of a Slurm, MPI or Kubernetes job.

namespace caps {

/// Installs the signal handlers, and returns the settings that follow from the
/// command line.
run_settings initial_settings(const execution_options& options, bool is_head);

/// Copies the options that concern the outputs.
report_options report_options_from(const execution_options& options);

/// Executes a plan in this process, in local processes or on hosts.
class execution {
public:
  /// Checks the placement; on hosts, also sets `settings.processes`. Call
  /// before starting threads, because it may fork. Both references must outlive
  /// this object.
  /// @param plan the complete plan. On hosts, its scenario must also state the
  ///   format and sizes of per-node data (`with_data_schema`), because the
  ///   other hosts lack the files from which the head derived them.
  /// @param hosts the hosts of a cluster run; `nullopt` for a local run
  /// @throws input_error if the nodes cannot be placed or exceed the memory
  execution(const run_plan& plan, run_settings& settings,
            std::optional<hosts_file> hosts);

  /// Warnings about the nodes' data.
  const std::vector<std::string>& warnings() const noexcept {
    return warnings_;
  }

  /// Runs the plan to its end.
  /// @param out the output directory, which holds the resolved scenario
  /// @param memory receives the peak memory of other hosts
  /// @param metrics_port local port of the Prometheus endpoint
  run_end run(const std::filesystem::path& out, const run_services& services,
              memory_meter& memory, std::optional<uint16_t> metrics_port);

private:
  const run_plan& plan_;
  const run_settings& settings_;
  std::optional<hosts_file> hosts_;
  /// Null unless local node processes can be forked.
  std::shared_ptr<fork_server> forkserver_;
  std::vector<std::string> warnings_;
};

/// Starts a node process's heartbeat with its parent process over standard
/// input. This process exits if the parent is lost.
std::unique_ptr<heartbeat> start_parent_heartbeat(const launch_spec& spec);

/// Runs this process as a node process of the process that launched it.
exit_code run_launched_process(const run_plan& plan,
                               const run_settings& settings,
                               const launch_spec& spec,
                               const std::filesystem::path& scenario_file);

/// Writes a node process's error to a file that the host service forwards to
/// the head. Withholds any text that could quote a file, unless `disclosures`
/// allows it.
void write_exit_reason(const launch_spec& spec,
                       const std::filesystem::path& scenario_file,
                       const release_policy& disclosures, const error& reason);

/// Joins the head of a scheduler job and serves one run.
exit_code join_head(const job& job, const scheduler_options& options);

} // namespace caps
