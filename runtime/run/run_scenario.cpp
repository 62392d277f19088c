#include "runtime/run/run_scenario.hpp"

#include "runtime/cluster/control/approved_scenario.hpp"
#include "runtime/cluster/control/host_budget.hpp"
#include "runtime/cluster/control/host_policy.hpp"
#include "runtime/cluster/control/launch.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/engine/planning/metric_probe.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/engine/planning/privacy_plan.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/store/recording_level.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/viewer/viewer.hpp"
#include "runtime/run/execution.hpp"
#include "runtime/run/external_observer.hpp"
#include "runtime/run/json_channel.hpp"
#include "runtime/run/reported_run.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/source_files.hpp"

#include <optional>
#include <utility>

#include "runtime/cluster/hosts/cluster_head.hpp"
#include <unistd.h>

namespace caps {

namespace {

/// A worker that the head has started itself reads the scenario in the run's
/// directory, and loads the same code as the head. An agent receives only the
/// scenario.
components worker_components(components registry, const launch_spec& spec,
                             const std::filesystem::path& scenario_file) {
  if (spec.policy.is_enforced)
    return with_host_policy(std::move(registry), spec);
  registry.policy = trust_all;
  return with_kept_sources(std::move(registry), scenario_file, false);
}

release_policy on_host_of(const launch_spec& spec, release_policy run) {
  return spec.policy.is_enforced ? run.on_guarded_host() : run;
}

/// @param spec the launch specification from the parent; empty if the user
///   started this process
/// @param disclosures is set as soon as the scenario is read
exit_code run_with_launch_spec(const run_options& options,
                               const components& registry,
                               const std::optional<job>& job,
                               const launch_spec& spec,
                               release_policy& disclosures) {
  run_settings settings;
  settings.threads = options.thread_count();
  settings.processes = options.processes;
  // A worker process exits together with its launcher.
  auto joins = options.launch_spec_fd >= 0;
  settings.interrupted = &watch_interrupts(!joins);
  ignore_sigpipe();
  auto parent_heartbeat = joins ? start_parent_heartbeat(spec) : nullptr;
  setup_phase setup{
    {joins ? nullptr : settings.interrupted, !joins && !options.quiet}};
  settings.setup = &setup;
  setup.begin("reading the scenario");
  auto hosts = hosts_of(options, job);
  auto early_listener = job ? postpone_hosts(*hosts) : nullptr;
  check_pinned_files(spec.policy); // reading a scenario executes its code
  auto loaded = load_run(
    options,
    joins ? worker_components(registry, spec, options.scenario) : registry);
  disclosures = release_policy_of(loaded.scenario);
  check_host_scenario(loaded.scenario, spec);
  // Loading may re-execute the program, which then reads the file again.
  if (joins)
    ::close(options.launch_spec_fd);
  if (!joins && options.processes > 1)
    ensure_files_for_launch(options.processes);
  if (joins)
    omit_test_set(loaded.scenario);
  auto plan = make_plan(std::move(loaded), &setup);
  if (joins) {
    plan.training.disclosures = on_host_of(spec, plan.training.disclosures);
    apply_host_budget(plan, spec);
    setup.end();
    return run_launched_worker(plan, settings, spec, options.scenario);
  }
  check_selected_metrics(plan);
  if (options.view
      && parse_recording_level(plan.scenario.recording) == recording_level::off)
    throw input_error(
      "--view requires a recording, but recording.level is \"off\"");
  if (hosts)
    plan = with_data_schema(std::move(plan));
  execution training{plan, settings, options.processes, std::move(hosts)};
  report_options reports;
  reports.warnings = training.warnings();
  if (!options.quiet)
    for (const auto& x : all_warnings(plan, reports))
      print_diagnostic("warning: {}\n", x);
  setup.begin("opening the output directory");
  auto out = options.out.empty() ? default_output_directory(plan.scenario.name)
                                 : options.out;
  settings.parts = plan_recording_shards(plan, settings.processes, out);
  reports.out = out;
  reports.force = options.force;
  reports.origin = options.scenario.string();
  reports.log_level = options.log_level;
  reports.quiet = options.quiet;
  reports.json = options.json;
  reports.extra_observer = options.extra_observer;
  settings.cancel_requested = options.extra_observer != nullptr
                                ? &options.extra_observer->cancel_requested
                                : nullptr;
  std::atomic<bool> finish_requested = false;
  json_channel callbacks{options.callback_fd};
  if (options.callback_fd >= 0) {
    settings.finish_requested = &finish_requested;
    // Waiting for the answer makes the stop deterministic.
    reports.on_row = [&](const auto& row) {
      callbacks.send(row);
      if (callbacks.receive() == "true")
        finish_requested = true;
    };
  }
  std::optional<viewer_process> page;
  auto code = run_and_report(
    plan, settings, reports,
    [&](const run_services& services, memory_meter& memory) {
      early_listener.reset();
      // Earlier results have been moved aside by now.
      if (options.view)
        page.emplace(out, options.json);
      return training.run(out, services, memory, options.metrics_port);
    });
  if (page)
    page->wait_for_interrupt();
  return code;
}

} // namespace

exit_code run_scenario(const run_options& options, const components& registry) {
  auto scheduler_job = job_of(options, !options.hosts.empty());
  if (scheduler_job && !scheduler_job->is_head())
    return join_head(*scheduler_job, options);
  auto spec = options.launch_spec_fd >= 0
                ? read_launch_spec(options.launch_spec_fd)
                : launch_spec{};
  release_policy disclosures;
  try {
    return run_with_launch_spec(options, registry, scheduler_job, spec,
                                disclosures);
  } catch (const error& e) {
    write_exit_reason(spec, options.scenario, on_host_of(spec, disclosures), e);
    throw;
  }
}

} // namespace caps
