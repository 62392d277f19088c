#include "runtime/experiments/runner/run_scenario.hpp"

#include "models/kernels/device/device.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/cluster/control/launch.hpp"
#include "runtime/cluster/hosts/cluster_head.hpp"
#include "runtime/engine/metric_probe.hpp"
#include "runtime/engine/run.hpp"
#include "runtime/experiments/runner/external_observer.hpp"
#include "runtime/experiments/runner/reported_run.hpp"
#include "runtime/experiments/runner/standby.hpp"
#include "runtime/os/heartbeat.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/store/recording_level.hpp"
#include "runtime/reporting/metrics/live_status_tracker.hpp"
#include "runtime/reporting/metrics/metrics_server.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/viewer/viewer.hpp"

#include <fmt/format.h>

#include <cstdio>
#include <fstream>
#include <memory>
#include <optional>
#include <utility>

#include <unistd.h>

namespace caps {

namespace {

run_end execute(run_plan& plan, const run_settings& settings,
                const std::optional<hosts_file>& hosts,
                const std::filesystem::path& scenario_file,
                std::shared_ptr<fork_server> forkserver,
                live_status_tracker& observer) {
  if (hosts)
    return run_on_hosts(plan, settings, *hosts, scenario_file, observer,
                        [&] { return to_json(observer.current_status()); });
  if (settings.processes > 1)
    return run_processes(plan, settings, scenario_file, std::move(forkserver),
                         observer);
  if (plan.content.clock == "virtual")
    return run_virtual(plan, settings, observer);
  return run_real(plan, settings, observer);
}

/// Starts the heartbeat with the parent process over standard input. This
/// process exits if the parent is lost, unless the run supports head failover.
std::unique_ptr<heartbeat> start_parent_heartbeat(const launch_spec& order) {
  // Keep sending heartbeats, however long a new head takes to start.
  constexpr std::chrono::hours failover_heartbeat_timeout{24};
  if (order.outlives_parent())
    return std::make_unique<heartbeat>(
      ::dup(STDIN_FILENO), std::function<void()>{},
      failure_detector{failover_heartbeat_timeout});
  return std::make_unique<heartbeat>(STDIN_FILENO, [i = order.process] {
    std::fputs(
      fmt::format(
        "process {}: error: no heartbeat from the launching process for {} s\n",
        i, heartbeat::limit.count())
        .c_str(),
      stderr);
    ::_exit(static_cast<int>(exit_code::lost));
  });
}

/// Writes the error to a file that the host service forwards to the head.
void write_exit_reason(const launch_spec& order,
                       const std::filesystem::path& scenario_file,
                       const std::string& text) {
  if (order.network)
    std::ofstream{scenario_file.parent_path() / exit_reason_file} << text;
}

/// Runs this process as a worker of the process that launched it.
exit_code run_launched_worker(run_plan& plan, const run_settings& settings,
                              const launch_spec& order,
                              const std::filesystem::path& scenario_file) {
  auto recording = make_shard_recorder(plan, order);
  auto end = run_worker_process(plan, settings, order);
  plan.environment->states.reset(); // the saved states are no longer needed
  if (recording)
    recording->notify(end);
  if (!end.text.empty()) {
    std::fputs(
      fmt::format("process {}: error: {}\n", order.process, end.text).c_str(),
      stderr);
    write_exit_reason(order, scenario_file, end.text);
  }
  return end.code;
}

std::shared_ptr<fork_server> make_fork_server(run_plan& plan,
                                              const launch_spec& own);

/// Entry point of a process created by the fork server, which inherits the
/// plan.
exit_code run_forked_worker(run_plan& plan, const launch_spec& order,
                            size_t threads,
                            const std::filesystem::path& scenario_file) {
  // LibTorch recreates its thread pool after `fork`, which must not happen in
  // two threads at once.
  pin_math_to_one_thread();
  // A standby needs its own fork server, created before any thread starts.
  auto forkserver = order.standby ? make_fork_server(plan, order) : nullptr;
  run_settings settings;
  settings.threads = threads;
  settings.processes = order.where.processes();
  settings.interrupted = &watch_interrupts(false);
  if (!order.standby) {
    auto parent_heartbeat = start_parent_heartbeat(order);
    return run_launched_worker(plan, settings, order, scenario_file);
  }
  standby_post post{order, *settings.interrupted};
  return stand_by_head(plan, std::move(settings), order, post, scenario_file,
                       std::move(forkserver));
}

/// Creates a fork server, so that workers need not reload the dataset. Returns
/// null if forking is not possible. Workers do not inherit the descriptors in
/// `own`.
std::shared_ptr<fork_server> make_fork_server(run_plan& plan,
                                              const launch_spec& own) {
  if (!autograd_is_fork_safe() || !plan.model->describe().is_fork_safe)
    return nullptr;
  try {
    return std::make_shared<fork_server>(
      [&plan](const launch_spec& order, size_t threads,
              const std::filesystem::path& scenario_file) {
        return run_forked_worker(plan, order, threads, scenario_file);
      },
      files_of(own));
  } catch (const error&) {
    return nullptr;
  }
}

/// Serves one run as a worker host of a scheduler job.
exit_code join_head(const job& where, const run_options& options) {
  host_service_settings how;
  how.once = true;
  how.connect_timeout = std::chrono::minutes{2};
  how.interrupted = &watch_interrupts(false);
  ignore_sigpipe();
  join_job(where, options, how);
  return *how.interrupted ? exit_code::interrupted : exit_code::success;
}

/// @param order the launch specification from the parent; empty if the user
///   started this process
exit_code run_with_launch_spec(const run_options& options,
                               const components& known,
                               const std::optional<job>& where,
                               const launch_spec& order) {
  run_settings settings;
  settings.threads = options.thread_count();
  settings.processes = options.processes;
  // A worker process exits together with its launcher.
  auto joins = options.launch_spec_fd >= 0;
  settings.interrupted = &watch_interrupts(!joins);
  ignore_sigpipe();
  // A standby listens from the start and monitors the head's heartbeat.
  auto post = order.standby
                ? std::make_unique<standby_post>(order, *settings.interrupted)
                : nullptr;
  auto parent_heartbeat = joins && (!post || order.network)
                            ? start_parent_heartbeat(order)
                            : nullptr;
  setup_phase setup{
    {joins ? nullptr : settings.interrupted, !joins && !options.quiet}};
  settings.setup = &setup;
  setup.begin("reading the scenario");
  auto hosts = hosts_of(options, where);
  if (hosts)
    settings.processes = hosts->all().size();
  auto loaded = load_run(options, known);
  if (!joins && options.processes > 1)
    ensure_files_for_launch(options.processes);
  auto plan = make_plan(std::move(loaded), &setup);
  check_primary_metric(plan);
  if (hosts)
    place_nodes(hosts->all(), plan.environment->nodes, servers_of(plan));
  if (joins) {
    setup.end();
    if (!order.standby)
      return run_launched_worker(plan, settings, order, options.scenario);
    // The standby's thread is running, but holds nothing that forked workers
    // need.
    auto forkserver = order.network ? nullptr : make_fork_server(plan, order);
    return stand_by_head(plan, std::move(settings), order, *post,
                         options.scenario, std::move(forkserver));
  }
  refuse_idle_standby(plan, settings);
  if (!options.quiet)
    for (const auto& x : plan.warnings)
      std::fputs(fmt::format("warning: {}\n", x).c_str(), stderr);
  if (options.view
      && parse_recording_level(plan.content.recording) == recording_level::off)
    throw input_error(
      "--view requires a recording, but recording.level is \"off\"");
  std::shared_ptr<fork_server> forkserver;
  if (!hosts && settings.processes > 1)
    setup.without_thread([&] { forkserver = make_fork_server(plan, order); });
  setup.begin("opening the output directory");
  auto out = options.out.empty() ? default_output_directory(plan.content.name)
                                 : options.out;
  settings.parts = plan_recording_shards(plan, settings.processes, out);
  report_options reports;
  reports.out = out;
  reports.force = options.force;
  reports.origin = options.scenario.string();
  reports.log_level = options.log_level;
  reports.quiet = options.quiet;
  reports.json = options.json;
  reports.extra_observer = options.extra_observer;
  settings.reports = text_of(reports);
  settings.cancel_requested = options.extra_observer != nullptr
                                ? &options.extra_observer->cancel_requested
                                : nullptr;
  std::optional<viewer_process> page;
  auto code
    = run_and_report(plan, settings, reports, [&](run_observer& observer) {
        // Earlier results have been moved aside by now.
        if (options.view)
          page.emplace(out, options.json);
        live_status_tracker tracker{observer, plan.content.name,
                                    plan.environment->nodes,
                                    plan.environment->unit};
        std::optional<metrics_server> metrics;
        if (options.metrics_port)
          metrics.emplace(*options.metrics_port,
                          [&] { return tracker.current_status(); });
        return execute(plan, settings, hosts, out / "scenario.toml",
                       std::move(forkserver), tracker);
      });
  if (page)
    page->wait_for_interrupt();
  return code;
}

} // namespace

exit_code run_scenario(const run_options& options, const components& known) {
  auto where = job_of(options, !options.hosts.empty());
  if (where && !where->is_head())
    return join_head(*where, options);
  auto order = options.launch_spec_fd >= 0
                 ? read_launch_spec(options.launch_spec_fd)
                 : launch_spec{};
  try {
    return run_with_launch_spec(options, known, where, order);
  } catch (const error& e) {
    write_exit_reason(order, options.scenario, e.what());
    throw;
  }
}

} // namespace caps
