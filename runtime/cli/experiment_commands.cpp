// Declares the commands for experiments, such as `compare` and `study`, and
// those that create and test a user's protocol.

#include "runtime/cli/command_line.hpp"
#include "runtime/cli/shared_flags.hpp"
#include "runtime/experiments/analysis/compare_topologies.hpp"
#include "runtime/experiments/calibration/calibrate_run.hpp"
#include "runtime/experiments/chaos/chaos.hpp"
#include "runtime/experiments/conformance/test_protocol.hpp"
#include "runtime/experiments/scaffold/copy_examples.hpp"
#include "runtime/experiments/scaffold/new_protocol.hpp"
#include "runtime/experiments/study/run_trial.hpp"
#include "runtime/experiments/study/study_queries.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/task_options.hpp"

namespace caps {

namespace {

void declare_topology(CLI::App& app, topology_options& options) {
  app
    .add_option("kind", options.kinds,
                "Topologies to compare; see caps_runtime list topologies [all]")
    ->type_name("KIND");
  app.add_option("--nodes", options.nodes, "Number of nodes [16]")
    ->check(CLI::Range(1, 1'000'000));
  add_settings_option(
    app, options.settings,
    "Set a topology option, e.g. topology.degree=4; repeatable");
  app.add_option("--seed", options.seed, "Seed for random graphs [1]");
  add_path_option(app, "--charts", options.charts,
                  "Write an SVG figure of each graph to this directory");
  add_json_option(app, options);
  app.callback([&options] {
    if (options.seed)
      reject_settings(options.settings, {"seed"}, "conflicts with --seed");
  });
}

void declare_calibrate(CLI::App& app, calibrate_options& options) {
  add_recording_argument(app, "recording", options.recording);
  app.get_option("recording")
    ->description(
      "Recording (run.caps), run directory, or CSV file of measured times");
  add_path_option(app, "--out", options.out,
                  "Scenario file to write [only print the fitted values]");
  add_settings_option(app, options.settings,
                      "A known key of [network], which is then not fitted, "
                      "e.g. network.packet_loss=0.01; repeatable");
  app.add_flag("--pooled", options.pooled,
               "Fit the same values for all nodes and hosts, to simulate "
               "another node count");
  app.add_flag("--force", options.force, "Overwrite existing files");
  add_consent_options(app, options);
  add_json_option(app, options);
}

void declare_test_protocol(CLI::App& app, protocol_test_options& options) {
  // A positional argument of the form file.py:Class is the protocol itself. Any
  // other is a plugin, and `--protocol` then names the protocol.
  auto add_sources = [&options](const std::vector<std::string>& sources) {
    for (const auto& source : sources)
      if (entry_point_file(source).empty())
        options.plugins.emplace_back(source);
      else
        options.protocol = source;
  };
  app
    .add_option_function<std::vector<std::string>>(
      "plugin", add_sources,
      "Plugin (shared library) that provides the protocol, or a Python "
      "protocol as file.py:Class; omit for built-in protocols")
    ->type_name("PATH");
  app.add_option("--protocol", options.protocol,
                 "Name of the protocol to test, or module:Class");
  add_path_option(
    app, "--scenario", options.scenario,
    "A short scenario with your own task and nodes [a least-squares problem]")
    ->transform(local_or_installed);
  add_settings_option(app, options.settings,
                      "key=value for all checks, except those that set the key "
                      "themselves; repeatable");
  add_path_option(app, "--out", options.out,
                  "Output directory for scenarios and results "
                  "[runs/test-protocol-<protocol>-<time>]");
  add_force_option(app, options.force);
  app
    .add_option("--timeout", options.timeout_seconds,
                "Seconds without a step after which a run fails [20]")
    ->check(CLI::Range(1, 3600));
  add_json_option(app, options);
}

void declare_new(CLI::App& app, new_protocol_options& options) {
  app.add_option("kind", options.kind, "Kind of project")
    ->required()
    ->check(CLI::IsMember({"protocol"}));
  app.add_option("name", options.name, "Name of the protocol, such as my_sgd")
    ->required();
  app.add_flag("--python", options.python, "Write it in Python instead of C++");
  app.add_flag("--federated", options.federated,
               "A client/server protocol instead of a peer-to-peer one");
  app
    .add_flag("--role", options.is_role,
              "A C++ role with its own messages, and a test")
    ->excludes("--python")
    ->excludes("--federated");
  add_path_option(app, "--out", options.out, "Directory to create [the name]");
}

void declare_examples(CLI::App& app, copy_examples_options& options) {
  add_path_option(app, "--out", options.out, "Directory to create [scenarios]");
}

void declare_chaos(CLI::App& app, chaos_options& options) {
  add_path_option(app, "scenario", options.scenario, "Scenario file (TOML)")
    ->transform(local_or_installed)
    ->required();
  add_settings_option(app, options.settings);
  app
    .add_option("--runs", options.runs,
                "Number of runs, each with different faults [1000]")
    ->check(CLI::Range(int64_t{1}, int64_t{1'000'000'000}));
  app
    .add_option("--first-seed", options.first_seed,
                "Seed of the first run; later runs use consecutive seeds [1]")
    ->check(CLI::Range(int64_t{0}, int64_t{1'000'000'000'000}));
  app
    .add_option(
      "--faults", options.faults,
      "Inject only these of a seed's faults, numbered from 1, e.g. 2,5 [all]")
    ->delimiter(',')
    ->check(CLI::Range(1, 100));
  app.add_option("--jobs", options.jobs, "Number of concurrent runs [1]")
    ->check(CLI::Range(1, 1024));
  add_plugin_option(app, options);
  add_json_option(app, options);
}

void declare_study_queries(CLI::App& app, study_query_options& options) {
  app.add_option("--channel", options.channel)->required();
  add_plugin_option(app, options);
}

void declare_study_trial(CLI::App& app, trial_options& options) {
  app.add_option("--scenario", options.scenario)->required();
  app.add_option("--channel", options.channel)->required();
  app.add_option("--out", options.out)->required();
  app.add_option("--metric", options.metric);
  app.add_option("--callback", options.callback_fd);
  app.add_flag("--resume", options.resume);
  app.add_option("--jobs", options.jobs)->check(CLI::PositiveNumber);
  app.add_option("--job", options.job);
  add_settings_option(app, options.settings, "");
  add_threads_option(app, options);
  add_plugin_option(app, options);
}

} // namespace

void add_experiment_commands(command_line& cli) {
  cli.begin_group("Experiments");
  cli.add_python("compare",
                 "Run several scenarios and tabulate their results.");
  cli.add_python("study", "Tune several methods, run them with several seeds, "
                          "and make a table and a figure.");
  cli.add("topology",
          "Compare topologies by edge count, spectral gap and mixing time.",
          declare_topology, compare_topologies);
  cli.add("calibrate",
          "Fit the simulator's step time, link capacities, latency and host "
          "costs to a recorded run, or the host costs to a table of times.",
          declare_calibrate, calibrate_run);
  cli.add("examples", "Copy the installed example scenarios, to edit them.",
          declare_examples, copy_examples);
  cli.begin_group("Your protocols");
  cli.add("new", "Create a project with a working protocol to start from.",
          declare_new, new_protocol);
  cli.add("test-protocol",
          "Run the conformance suite on a protocol: unreliable links, "
          "restarts, forks, determinism, convergence.",
          declare_test_protocol, test_protocol);
  cli.add("chaos",
          "Run a scenario's protocol repeatedly under "
          "random faults and check invariants.",
          declare_chaos, run_chaos);
  cli.begin_group(""); // hidden: only `study` starts these
  cli.add("study-queries", "Resolve the scenarios of a study.",
          declare_study_queries, answer_study_queries);
  cli.add("study-trial", "Execute one run of a study.", declare_study_trial,
          run_trial);
}

} // namespace caps
