// Trains a scenario and writes its results to the output directory. The same
// entry point serves the head, which the user starts, and the node processes,
// which are started with an inherited `launch_spec`.

#include "runtime/run/run_scenario.hpp"

#include "runtime/cluster/control/approved_scenario.hpp"
#include "runtime/cluster/control/host_budget.hpp"
#include "runtime/cluster/control/host_policy.hpp"
#include "runtime/cluster/control/launch.hpp"
#include "runtime/cluster/hosts/cluster_head.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/engine/planning/metric_probe.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/engine/planning/privacy_plan.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/store/recording_level.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/viewer/viewer.hpp"
#include "runtime/run/execution.hpp"
#include "runtime/run/reported_run.hpp"
#include "runtime/run/row_callbacks.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/source_files.hpp"

#include <optional>
#include <utility>

#include <unistd.h>

namespace caps {

namespace {

// -- the head: the process that the user started ------------------------------

/// Reads the scenario, loads its data and code, and checks the options.
run_plan plan_for_head(const run_options& options, const components& registry,
                       setup_phase& setup) {
  auto loaded = load_run(options, registry);
  if (options.processes > 1)
    ensure_files_for_launch(options.processes);
  auto plan = make_plan(std::move(loaded), &setup);
  check_selected_metrics(plan);
  if (options.viewer
      && parse_recording_level(plan.scenario.recording) == recording_level::off)
    throw input_error(
      "--viewer requires a recording, but recording.level is \"off\"");
  if (options.on_hosts())
    plan = with_data_schema(std::move(plan));
  return plan;
}

/// Plans the run, executes it and writes its results. In a run of one process,
/// the head also executes all nodes.
exit_code run_head_process(const run_options& options,
                           const components& registry,
                           const std::optional<job>& scheduler_job) {
  auto settings = initial_settings(options, /*is_head=*/true);
  setup_phase setup{{settings.interrupted, !options.quiet}};
  settings.setup = &setup;

  // Plan. A scheduler starts all hosts at once, so they are told to wait while
  // the head loads the data.
  setup.begin("reading the scenario");
  auto hosts = hosts_of(options, scheduler_job);
  auto early_listener = scheduler_job ? postpone_hosts(*hosts) : nullptr;
  auto plan = plan_for_head(options, registry, setup);

  // Place the nodes in this process, in local processes or on hosts.
  execution training{plan, settings, std::move(hosts)};
  auto reports = report_options_from(options);
  reports.force = options.force;
  reports.origin = options.scenario.string();
  reports.warnings = training.warnings();
  if (!options.quiet)
    for (const auto& warning : all_warnings(plan, reports))
      print_diagnostic("warning: {}\n", warning);

  // Choose where the results go.
  setup.begin("opening the output directory");
  auto out = options.out.empty() ? default_output_directory(plan.scenario.name)
                                 : options.out;
  reports.out = out;
  settings.parts = plan_recording_parts(plan, settings.processes, out);
  row_callbacks callbacks{options.callback_fd, settings, reports};

  // Train. `run_and_report` first moves earlier results aside, so the viewer
  // cannot open the recording of an earlier run.
  std::optional<viewer_process> page;
  auto train = [&](const run_services& services, memory_meter& memory) {
    early_listener.reset(); // frees the head's port
    if (options.viewer)
      page.emplace(out, options.json);
    return training.run(out, services, memory, options.metrics_port);
  };
  auto code = run_and_report(plan, settings, reports, train);
  if (page)
    page->wait_for_interrupt();
  return code;
}

// -- a process that the head or a host's `join` command started ---------------

/// Selects the code that the scenario may load. A host that does not trust the
/// head applies its own policy. Any other process loads the same code as the
/// head.
components node_process_components(components registry, const launch_spec& spec,
                                   const std::filesystem::path& scenario_file) {
  if (spec.policy.is_enforced)
    return with_host_policy(std::move(registry), spec);
  registry.policy = trust_all;
  return with_kept_sources(std::move(registry), scenario_file, false);
}

/// Returns what may leave this process. If its host does not trust the head,
/// that is less than the run allows.
release_policy on_host_of(const launch_spec& spec, release_policy run) {
  return spec.policy.is_enforced ? run.on_guarded_host() : run;
}

/// Builds the plan from the head's scenario, and executes the nodes that the
/// `launch_spec` assigns to this process.
exit_code run_child_process(const run_options& options,
                            const components& registry) {
  auto spec = read_launch_spec(options.launch_spec_fd);
  own_device_share() = spec.devices;
  // Decides whether the head may see the text of an error.
  release_policy disclosures;
  try {
    auto settings = initial_settings(options, /*is_head=*/false);
    auto parent_heartbeat = start_parent_heartbeat(spec);
    setup_phase setup{{.interrupted = nullptr, .shown = false}};
    settings.setup = &setup;

    // Reading a scenario executes its code, so check the files first.
    check_pinned_files(spec.policy);
    auto loaded = load_run(
      options, node_process_components(registry, spec, options.scenario));
    disclosures = release_policy_of(loaded.scenario);
    check_host_scenario(loaded.scenario, spec);
    // Not earlier: `load_run` may re-execute the program, which then reads the
    // launch specification again.
    ::close(options.launch_spec_fd);

    omit_test_set(loaded.scenario); // the evaluator runs in the head
    auto plan = make_plan(std::move(loaded), &setup);
    plan.training.disclosures = on_host_of(spec, plan.training.disclosures);
    plan.training.privacy = privacy_on_host(plan, spec);
    setup.end();
    return run_launched_process(plan, settings, spec, options.scenario);
  } catch (const error& e) {
    write_exit_reason(spec, options.scenario, on_host_of(spec, disclosures), e);
    throw;
  }
}

} // namespace

exit_code run_scenario(const run_options& options, const components& registry) {
  if (options.launch_spec_fd >= 0)
    return run_child_process(options, registry);
  // A scheduler runs the same command on every host, and one becomes the head.
  auto scheduler_job = job_of(options, !options.hosts.empty());
  if (scheduler_job && !scheduler_job->is_head())
    return join_head(*scheduler_job, options);
  return run_head_process(options, registry, scheduler_job);
}

} // namespace caps
