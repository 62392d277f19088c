// Declares the options of a plain run (`caps_runtime --scenario FILE`), and of
// the commands that prepare, start or continue one run.

#include "models/data/published_data.hpp"
#include "runtime/cli/command_line.hpp"
#include "runtime/cli/shared_flags.hpp"
#include "runtime/experiments/download/download_dataset.hpp"
#include "runtime/run/elected_run.hpp"
#include "runtime/run/fork_run.hpp"
#include "runtime/run/launch_program.hpp"
#include "runtime/run/resume_run.hpp"
#include "runtime/run/run_scenario.hpp"
#include "runtime/run/validate_scenario.hpp"
#include "runtime/scenario/overrides.hpp"

namespace caps {

namespace {

constexpr auto cluster_help_heading = "Cluster options";

/// Refuses a key that is set twice, as in `--seed 1 --set seed=2`.
void reject_conflicting_shorthands(const run_options& options) {
  if (options.seed)
    reject_settings(options.settings, {"seed"}, "conflicts with --seed");
  if (!options.clock.empty())
    reject_settings(options.settings, {"clock.kind"}, "conflicts with --clock");
  if (!options.record.empty())
    reject_settings(options.settings, {"recording.level"},
                    "conflicts with --record");
}

/// Adds the options that choose the processes and hosts on which the nodes run.
void add_placement_options(CLI::App& app, placement_options& options) {
  app
    .add_option("--processes", options.processes,
                "Number of local processes to distribute the nodes over; more "
                "than one uses the real clock")
    ->check(CLI::Range(1, 1024));
  // The help lists the remaining options under a heading of their own.
  std::string usual_heading = app.option_defaults()->get_group();
  app.option_defaults()->group(cluster_help_heading);
  add_path_option(app, "--hosts", options.hosts,
                  "Hosts file (TOML) for a cluster run; uses the real clock");
  app.add_flag("--head-only", options.head_only,
               "With --hosts: place no nodes on this host");
  add_scheduler_options(app, options);
  app
    .add_option("--kubernetes", options.kubernetes,
                "Run on this many pods of a StatefulSet; pod 0 is the head")
    ->type_name("PODS")
    ->check(CLI::Range(size_t{2}, size_t{10'000}));
  app.option_defaults()->group(usual_heading);
}

/// Adds the options shared by a run and `check`.
void add_override_options(CLI::App& app, run_options& options) {
  app.add_option("--seed", options.seed, "Shorthand for --set seed=N");
  app
    .add_option("--clock", options.clock, "Shorthand for --set clock.kind=...")
    ->check(CLI::IsMember({"virtual", "real"}));
  app
    .add_option("--record", options.record,
                "Shorthand for --set recording.level=...")
    ->check(CLI::IsMember({"off", "metrics", "events", "payloads"}));
  add_settings_option(app, options.settings);
  add_placement_options(app, options);
  add_threads_option(app, options);
  app.callback([&options] { reject_conflicting_shorthands(options); });
}

void add_output_options(CLI::App& app, run_options& options) {
  add_path_option(app, "--out", options.out,
                  "Output directory [runs/<scenario>-<time>]");
  add_force_option(app, options.force);
}

void add_viewer_option(CLI::App& app, run_options& options) {
  app.add_flag(
    "--viewer", options.viewer,
    "Serve the browser viewer during and after the run, until Ctrl-C");
}

/// Runs the scenario. With `--rendezvous`, this process first has to be elected
/// as the head of the run.
exit_code run_command(const candidate_options& options,
                      const components& registry) {
  return options.rendezvous.empty() ? run_scenario(options, registry)
                                    : run_as_candidate(options, registry);
}

void declare_run(CLI::App& app, candidate_options& options) {
  add_path_option(app, "--scenario", options.scenario,
                  "Scenario file to run (TOML)")
    ->transform(local_or_installed);
  add_output_options(app, options);
  add_override_options(app, options);
  add_plugin_option(app, options);
  app
    .add_option("--rendezvous", options.rendezvous,
                "With --hosts: be one of several head candidates, elected in "
                "etcd://HOST:PORT,.../RUN")
    ->type_name("URL")
    ->group(cluster_help_heading);
  app.add_option(
    "--metrics", options.metrics_port,
    "Serve Prometheus metrics at /metrics on this local port during the run");
  add_viewer_option(app, options);
  app.add_flag("--quiet", options.quiet, "Print only errors");
  app.add_flag("--json", options.json, "Print only the final summary, as JSON");
  app
    .add_option("--log-level", options.log_level, "Verbosity of log.txt [info]")
    ->check(CLI::IsMember(
      {"trace", "debug", "info", "warn", "error", "critical", "off"}));
  // Hidden option, used to launch node processes.
  app.add_option("--join", options.launch_spec_fd)->group("");
  // Hidden option, used by the callbacks of `caps_runtime.run`.
  app.add_option("--callback", options.callback_fd)->group("");
}

void declare_launch(CLI::App& app, launch_options& options) {
  add_path_option(app, "--scenario", options.scenario,
                  "Scenario file with the nodes, network and compute times")
    ->transform(local_or_installed)
    ->required();
  // Leave the script and its arguments unparsed. As values of a positional
  // option, CLI11 would split an argument such as "[30,60]" into a list.
  app.prefix_command();
  app.footer("The options are followed by SCRIPT [ARG...] or -m MODULE "
             "[ARG...], as for torchrun.\nAn ARG may contain {rank}, "
             "{local_rank}, {node_rank} and {world_size}.");
  app.add_option("--flower", options.flower, "A Flower app, as for flwr run")
    ->check(CLI::ExistingPath);
  app
    .add_option("--run-config", options.run_config,
                "Overrides of the Flower app's configuration, as for flwr run")
    ->needs("--flower");
  app
    .add_flag("--flower-script", options.is_flower_script,
              "The script calls Flower's start_simulation or run_simulation")
    ->excludes("--flower");
  app.add_flag("--emulate-cuda", options.emulates_cuda,
               "Run a program that needs GPUs on the CPU");
  add_output_options(app, options);
  app.add_option("--seed", options.seed, "Shorthand for --set seed=N");
  add_settings_option(app, options.settings);
  add_threads_option(app, options);
  add_viewer_option(app, options);
  app.add_flag("--quiet", options.quiet,
               "Print only errors and the program's own output");
  app.add_flag("--json", options.json, "Print only the final summary, as JSON");
  app.callback([&app, &options] {
    reject_conflicting_shorthands(options);
    options.command = app.remaining();
  });
}

void declare_check(CLI::App& app, run_options& options) {
  add_path_option(app, "scenario", options.scenario, "Scenario file (TOML)")
    ->transform(local_or_installed)
    ->required();
  add_override_options(app, options);
  add_consent_options(app, options);
  add_json_option(app, options);
}

void declare_download(CLI::App& app, download_options& options) {
  std::vector<std::string> names;
  for (const auto& entry : published_datasets())
    names.push_back(entry.first);
  app
    .add_option("dataset", options.dataset,
                "Dataset to store in $CAPS_DATA_DIR [~/.cache/caps/datasets]")
    ->required()
    ->check(CLI::IsMember(names));
  app
    .add_option("--mirror", options.mirror,
                "Directory with the dataset's files (http, https or file URL) "
                "[the official site]")
    ->type_name("URL");
  repeatable(
    app.add_option("--sha256", options.checksums,
                   "Also accept a file with this checksum, such as a repacked "
                   "archive; repeatable"));
}

void declare_resume(CLI::App& app, resume_options& options) {
  add_path_option(app, "results", options.recording,
                  "Run directory, or the run.caps in it")
    ->required();
  add_settings_option(app, options.settings,
                      "Extend the run, also a finished one (training.steps=N, "
                      "training.rounds=N or training.duration=TIME), or choose "
                      "another model.device");
  add_consent_options(app, options);
  app.add_flag(
    "--from-start", options.from_start,
    "Re-execute from the first event instead of the last run snapshot");
  add_placement_options(app, options);
  add_threads_option(app, options);
  app.add_flag("--quiet", options.quiet, "Print only errors");
  app.add_flag("--json", options.json, "Print only the final summary, as JSON");
}

void declare_fork(CLI::App& app, fork_options& options) {
  add_recording_argument(app, "recording", options.recording);
  add_position_option(app, "--at", options.at,
                      "Where the --set overrides begin to apply")
    ->required();
  add_settings_option(
    app, options.settings,
    "Override a key of [network], [host], [site], [link], [edge], [fault], "
    "[compute], "
    "[node], [devices], [optimizer], [protocol] or [lr_schedule] after the "
    "fork, or raise training.steps, training.rounds or training.duration; "
    "with --at start, also other keys (key=value); repeatable");
  add_path_option(app, "--out", options.out,
                  "Output directory [runs/<scenario>-fork-<time>]");
  add_consent_options(app, options);
  app.add_flag("--from-start", options.from_start,
               "Re-execute from the first event instead of the last run "
               "snapshot before the fork");
  // Hidden options, used by the debugger's `fork`.
  repeatable(app.add_option("--approved-code", options.approved_code))
    ->group("");
  app.add_option("--outcome-fd", options.outcome_fd)->group("");
  add_force_option(app, options.force);
  add_threads_option(app, options);
  app.add_flag("--quiet", options.quiet, "Print only errors");
  app.add_flag("--json", options.json, "Print only the final summary, as JSON");
}

} // namespace

void add_run_commands(command_line& cli) {
  cli.set_default(declare_run, run_command);
  cli.begin_group("Training");
  cli.add(
    "check",
    "Validate a scenario and print its resolved settings and estimated cost.",
    declare_check, validate_scenario);
  cli.add("launch",
          "Simulate an unmodified torch.distributed script or Flower app.",
          declare_launch, launch_program);
  cli.add("download", "Download a standard dataset and verify its checksums.",
          declare_download, download_dataset);
  cli.add("resume", "Resume an interrupted, killed or failed run.",
          declare_resume, resume_run);
  cli.add("fork", "Branch a recording at an event, with new settings.",
          declare_fork, fork_run);
}

} // namespace caps
