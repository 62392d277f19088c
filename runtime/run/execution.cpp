// Executes a new or resumed run in this process, in local node processes or on
// hosts. Also has the entry points of the other roles: a node process, which
// runs some of the nodes, and a host that joins the head of a scheduler job.

#include "runtime/run/execution.hpp"

#include "messages/base/atomic_file.hpp"
#include "models/data/private_data.hpp"
#include "models/kernels/device/device.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/cluster/control/host_policy.hpp"
#include "runtime/cluster/control/launch.hpp"
#include "runtime/cluster/hosts/cluster_head.hpp"
#include "runtime/engine/planning/client_independence.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/engine/planning/privacy_ledgers.hpp"
#include "runtime/engine/snapshots/server_snapshot.hpp"
#include "runtime/os/directory_lock.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/openmp_registration.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/reporting/metrics/live_status_tracker.hpp"
#include "runtime/reporting/metrics/metrics_server.hpp"
#include "runtime/run/external_observer.hpp"
#include "runtime/run/resource_estimate.hpp"

#include <cstdio>
#include <numeric>
#include <utility>

#include <unistd.h>

namespace caps {

namespace {

/// Entry point of a process created by the fork server, which inherits the
/// plan.
exit_code run_forked_process(const run_plan& plan, const launch_spec& spec,
                             size_t threads,
                             const std::filesystem::path& scenario_file) {
  // LibTorch recreates its thread pool after `fork`, which must not happen in
  // two threads at once.
  init_math_threads();
  remove_openmp_registration();
  run_settings settings;
  settings.threads = threads;
  settings.processes = spec.placement.processes();
  settings.interrupted = &watch_interrupts(false);
  auto parent_heartbeat = start_parent_heartbeat(spec);
  return run_launched_process(plan, settings, spec, scenario_file);
}

/// Creates a fork server, so that node processes need not reload the dataset.
/// Returns null if forking is not possible.
std::shared_ptr<fork_server> make_fork_server(const run_plan& plan) {
  // OpenMP's threads do not survive a fork.
  if (!autograd_is_fork_safe() || !plan.model->describe().is_fork_safe
      || intra_op_threads() > 1)
    return nullptr;
  try {
    return std::make_shared<fork_server>(
      std::bind_front(run_forked_process, std::cref(plan)));
  } catch (const error&) {
    return nullptr;
  }
}

/// Writes an empty recording part (a process's own recording file) for a
/// process that recorded nothing. Merging the processes' parts would otherwise
/// report that part as missing.
void write_empty_part(const run_plan& plan,
                      const recording_part_paths& part_paths,
                      launch_spec spec) {
  if (!part_paths)
    return;
  spec.part = part_paths.file(spec.process);
  make_part_recorder(plan, spec)->notify(run_end{});
}

} // namespace

run_settings initial_settings(const execution_options& options, bool is_head) {
  run_settings settings;
  settings.threads = options.thread_count();
  settings.processes = options.processes;
  settings.prints_devices = !options.quiet && !options.json;
  settings.interrupted = &watch_interrupts(is_head);
  if (options.extra_observer != nullptr)
    settings.cancel_requested = &options.extra_observer->cancel_requested;
  ignore_sigpipe();
  return settings;
}

report_options report_options_from(const execution_options& options) {
  report_options reports;
  reports.log_level = options.log_level;
  reports.quiet = options.quiet;
  reports.json = options.json;
  reports.extra_observer = options.extra_observer;
  return reports;
}

execution::execution(const run_plan& plan, run_settings& settings,
                     std::optional<hosts_file> hosts)
  : plan_(plan), settings_(settings), hosts_(std::move(hosts)) {
  if (!settings.resumes || plan.scenario.clock == "real")
    require_independence(plan);
  if (hosts_) // each host checks its own memory
    settings.processes = hosts_->all().size();
  else
    check_memory(plan, settings.processes);
  settings.has_remote_hosts = hosts_.has_value();
  // In a multi-host run, each node process opens the privacy ledgers of its own
  // nodes.
  std::vector<node_id> local_nodes(hosts_ ? 0 : plan.nodes.size());
  std::iota(local_nodes.begin(), local_nodes.end(), node_id{0});
  open_privacy_ledgers(plan, local_nodes, settings.resumes);
  if (hosts_) {
    check_placement(plan, *hosts_);
  } else if (settings.processes > 1) {
    // Forking is safe only while this process has a single thread.
    settings.setup->without_thread(
      [&] { forkserver_ = make_fork_server(plan); });
    // A run with [privacy] must detect samples that two nodes have in common. A
    // node process loads only the data of its own nodes, so the head checks
    // all.
    if (plan.training.privacy != nullptr)
      load_all_node_data(plan);
  } else {
    warnings_ = load_all_node_data(plan);
  }
}

run_end execution::run(const std::filesystem::path& out,
                       const run_services& services, memory_meter& memory,
                       std::optional<uint16_t> metrics_port) {
  // The tracker answers the status command and the Prometheus endpoint.
  std::optional<live_status_tracker> tracker;
  if (metrics_port || hosts_)
    tracker.emplace(services.observer, plan_.scenario.name,
                    plan_.training.nodes, plan_.training.report_unit(),
                    plan_.facts.has_model);
  std::optional<metrics_server> metrics;
  if (metrics_port)
    metrics.emplace(*metrics_port, [&] { return tracker->current_status(); });
  run_services tracked{tracker ? *tracker : services.observer, services.events};
  auto scenario_file = out / "scenario.toml";
  if (hosts_)
    return run_on_hosts(
      plan_, settings_, *hosts_, scenario_file, tracked, memory,
      [&] { return to_json(tracker->current_status()); },
      std::bind_front(write_empty_part, std::cref(plan_), settings_.parts));
  if (settings_.processes > 1)
    return run_processes(plan_, settings_, scenario_file,
                         std::move(forkserver_), tracked);
  if (plan_.scenario.clock == "virtual")
    return run_virtual(plan_, settings_, tracked);
  return run_real(plan_, settings_, tracked);
}

std::unique_ptr<heartbeat> start_parent_heartbeat(const launch_spec& spec) {
  return std::make_unique<heartbeat>(
    STDIN_FILENO,
    [process = spec.process] {
      print_diagnostic(
        "process {}: error: no heartbeat from the launching process for {} s\n",
        process, heartbeat::limit.count());
      ::_exit(static_cast<int>(exit_code::lost));
    },
    failure_detector{heartbeat::limit}, ::getppid());
}

void write_exit_reason(const launch_spec& spec,
                       const std::filesystem::path& scenario_file,
                       const release_policy& disclosures, const error& reason) {
  // These two kinds of error are safe to send, because they name only paths
  // that came from the head.
  auto is_public
    = disclosures.allows(disclosure::text)
      || dynamic_cast<const policy_refusal*>(&reason) != nullptr
      || dynamic_cast<const missing_node_data*>(&reason) != nullptr;
  // Only a run on several hosts needs the file, which the host forwards to the
  // head.
  if (!spec.network)
    return;
  try {
    write_file(scenario_file.parent_path() / exit_reason_file,
               is_public ? reason.what() : withheld_text, fsync_mode::later);
  } catch (const error&) {
    // The caller reports `reason` in this host's log.
  }
}

exit_code run_launched_process(const run_plan& plan,
                               const run_settings& settings,
                               const launch_spec& spec,
                               const std::filesystem::path& scenario_file) {
  // A local process records into the head's directory.
  if (!spec.part.empty())
    follow_directory_lock(std::filesystem::path{spec.part}.parent_path());
  auto nodes = spec.placement.nodes_of(spec.process);
  // The head does not know this host's memory.
  if (spec.network && !nodes.empty())
    check_host_memory(plan, nodes);
  open_privacy_ledgers(plan, nodes, spec.continues());
  for (const auto& warning : load_node_data(plan, nodes))
    print_diagnostic("process {}: warning: {}\n", spec.process, warning);
  auto recording = make_part_recorder(plan, spec);
  server_snapshot_sink shares;
  event_sink* events = recording.get();
  if (!plan.training.disclosures.allows(disclosure::trace))
    events = &shares;
  auto end = run_node_process(plan, settings, spec, events);
  // The recording goes to the head, so it may get a placeholder for the error.
  // The full text goes to this host's standard error.
  auto is_public
    = end.text.empty() || plan.training.disclosures.allows(disclosure::text);
  if (recording)
    recording->notify(run_end{end.code, is_public ? end.text : withheld_text});
  if (!end.text.empty()) {
    print_diagnostic("process {}: error: {}\n", spec.process, end.text);
    write_exit_reason(spec, scenario_file, plan.training.disclosures,
                      error{end.text});
  }
  return end.code;
}

exit_code join_head(const job& job, const scheduler_options& options) {
  host_service_settings service_settings;
  service_settings.once = true;
  service_settings.connect_timeout
    = options.join_timeout.value_or(job_join_timeout);
  service_settings.interrupted = &watch_interrupts(false);
  ignore_sigpipe();
  // Only the head exits with the run's outcome. A scheduler would react to a
  // failure here by killing the head, which is still writing the results.
  auto head_outcome = join_job(job, options, service_settings);
  // A host that is signaled by itself leaves a run that needs it.
  return *service_settings.interrupted && head_outcome != exit_code::interrupted
           ? exit_code::interrupted
           : exit_code::success;
}

} // namespace caps
