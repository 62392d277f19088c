#include "runtime/cli/options.hpp"

#include "models/base/errors.hpp"
#include "runtime/cli/cluster_command.hpp"
#include "runtime/cli/common_options.hpp"
#include "runtime/cli/evaluate_command.hpp"
#include "runtime/cli/job_command.hpp"
#include "runtime/cli/landscape_command.hpp"
#include "runtime/cli/plugin_options.hpp"
#include "runtime/cli/recording_options.hpp"
#include "runtime/cli/replay_command.hpp"
#include "runtime/cli/report_command.hpp"
#include "runtime/cli/topology_command.hpp"
#include "runtime/cli/view_command.hpp"
#include "runtime/os/version.hpp"
#include "runtime/scenario/overrides.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <thread>

namespace caps {

namespace {

constexpr auto description = "Simulate or run distributed neural network "
                             "training, as described by a scenario file.";

constexpr auto footer = R"(
Exit codes: 0 success, 1 system error, 2 invalid scenario or command line,
3 data missing or corrupt, 4 training diverged, 5 node lost or timed out,
130 interrupted (partial results are saved).

Examples:
  caps_runtime --scenario scenarios/ring3.toml
  caps_runtime --scenario scenarios/ring3.toml --set optimizer.lr=0.05 --seed 7
  caps_runtime --scenario scenarios/ring3.toml --processes 3
  caps_runtime --scenario scenarios/ring3.toml --hosts hosts.toml
  caps_runtime check scenarios/ring3.toml
  caps_runtime compare scenarios/reproductions/p2p/ring8-small/*.toml
  caps_runtime study scenarios/reproductions/ps/delays.study.toml --jobs 2
  caps_runtime list protocols
  caps_runtime topology --nodes 32
  caps_runtime conform my_protocol.so --protocol my_protocol
  caps_runtime storm scenarios/dsgd.toml --runs 10000 --jobs 2
  caps_runtime replay runs/ring3/run.caps
  caps_runtime view runs/ring3
  caps_runtime report runs/ring3
  caps_runtime evaluate runs/ring3 --top 3
  caps_runtime landscape runs/ring3 --grid 51 --samples 2000
  caps_runtime verify runs/ring3/run.caps
  caps_runtime resume runs/ring3
  caps_runtime fork runs/ring3/run.caps --at 5000 --set link.drop=0.2)";

const std::map<std::string, command> commands{
  {"check", command::check},         {"compare", command::compare},
  {"study", command::study},         {"list", command::list},
  {"conform", command::conform},     {"document", command::document},
  {"verify", command::verify},       {"fork", command::fork},
  {"diff", command::diff},           {"replay", command::replay},
  {"cluster", command::cluster},     {"join", command::join},
  {"status", command::status},       {"storm", command::chaos},
  {"merge", command::merge},         {"twin", command::twin},
  {"report", command::report},       {"resume", command::resume},
  {"landscape", command::landscape}, {"race", command::race},
  {"view", command::view},           {"topology", command::topology},
  {"evaluate", command::evaluate},   {"leave", command::leave},
};

/// Adds the options shared by a run and `check`.
void add_override_options(CLI::App& to, cli_options& result) {
  to.add_option("--seed", result.seed, "Shorthand for --set seed=N");
  to.add_option("--clock", result.clock, "Shorthand for --set clock.kind=...")
    ->check(CLI::IsMember({"virtual", "real"}));
  to.add_option("--record", result.record,
                "Shorthand for --set recording.level=...")
    ->check(CLI::IsMember({"off", "metrics", "events", "payloads"}));
  add_settings_option(to, result,
                      "Override a scenario key (key=value); repeatable");
  add_plugin_option(to, result);
  to.add_option("--processes", result.processes,
                "Number of local processes to distribute the nodes over; more "
                "than one uses the real clock")
    ->check(CLI::Range(1, 1024));
  add_hosts_options(to, result);
  add_job_options(to, result);
  add_threads_option(to, result);
}

/// Options before a subcommand are those of a plain run; the subcommand would
/// ignore or overwrite them.
void reject_options_before_subcommand(const CLI::App& app) {
  for (const auto* subcommand : app.get_subcommands())
    for (const auto* option : app.get_options())
      if (option->count() > 0)
        throw CLI::ValidationError(
          option->get_name(),
          fmt::format("options must follow the command '{}'",
                      subcommand->get_name()));
}

void reject_conflicting_shorthands(const cli_options& x) {
  if (x.seed)
    reject_settings(x.settings, {"seed"}, "conflicts with --seed");
  if (!x.clock.empty())
    reject_settings(x.settings, {"clock.kind"}, "conflicts with --clock");
  if (!x.record.empty())
    reject_settings(x.settings, {"recording.level"}, "conflicts with --record");
}

} // namespace

std::vector<std::string> cli_options::all_settings() const {
  auto result = settings;
  if (seed)
    result.push_back(fmt::format("seed={}", *seed));
  if (!clock.empty())
    result.push_back(fmt::format("clock.kind=\"{}\"", clock));
  if (!record.empty())
    result.push_back(fmt::format("recording.level=\"{}\"", record));
  return result;
}

size_t cli_options::thread_count() const {
  return threads > 0 ? threads
                     : std::max<size_t>(1, std::thread::hardware_concurrency());
}

void describe_command_line(CLI::App& app, cli_options& result) {
  app.name("caps_runtime");
  app.description(description);
  app.footer(footer);
  app.set_version_flag("--version", long_version_text);
  app.require_subcommand(0, 1);
  app.option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::Throw);

  app.add_option("--scenario", result.scenario, "Scenario file to run (TOML)")
    ->type_name("PATH");
  app
    .add_option("--out", result.out,
                "Output directory [runs/<scenario>-<time>]")
    ->type_name("PATH");
  add_force_option(app, result);
  add_override_options(app, result);
  app.add_option(
    "--metrics", result.metrics_port,
    "Serve Prometheus metrics at /metrics on this local port during the run");
  app.add_flag(
    "--view", result.view,
    "Serve the browser viewer during and after the run, until Ctrl-C");
  app.add_flag("--quiet", result.quiet, "Print only errors");
  app.add_flag("--json", result.json, "Print only the final summary, as JSON");
  app
    .add_option("--log-level", result.log_level, "Verbosity of log.txt [info]")
    ->check(CLI::IsMember(
      {"trace", "debug", "info", "warn", "error", "critical", "off"}));
  // Hidden option, used to launch worker processes.
  app.add_option("--join", result.launch_spec_fd)->group("");

  auto check = app.add_subcommand(
    "check",
    "Validate a scenario and print its resolved settings and estimated cost.");
  check->add_option("scenario", result.scenario, "Scenario file (TOML)")
    ->required()
    ->type_name("PATH");
  add_override_options(*check, result);
  add_json_option(*check, result);

  auto compare = app.add_subcommand(
    "compare", "Run several scenarios and tabulate their results.");
  compare->add_option("scenarios", result.scenarios, "Scenario files (TOML)")
    ->required()
    ->type_name("PATH");
  add_settings_option(
    *compare, result,
    "Override a key in every scenario (key=value); repeatable");
  compare
    ->add_option("--out", result.out, "Output directory [runs/compare-<time>]")
    ->type_name("PATH");
  add_force_option(*compare, result);
  compare
    ->add_option("--seeds", result.seeds,
                 "Runs per scenario, with consecutive seeds starting at the "
                 "scenario's [1]")
    ->check(CLI::Range(1, 1000));
  add_threads_option(*compare, result);
  add_plugin_option(*compare, result);
  add_json_option(*compare, result);

  auto study = app.add_subcommand(
    "study", "Run or resume a parameter sweep and tabulate its results next to "
             "published values.");
  study->add_option("study", result.scenario, "Study file (TOML)")
    ->required()
    ->type_name("PATH");
  add_settings_option(
    *study, result, "Override a key in every scenario (key=value); repeatable");
  study
    ->add_option(
      "--out", result.out,
      "Output directory; completed runs in it are reused [runs/<study>]")
    ->type_name("PATH");
  study
    ->add_option("--only", result.only,
                 "Run only cells whose name (table/row/column) contains this "
                 "text; /row/ matches a row exactly; repeatable")
    ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
    ->allow_extra_args(false);
  study
    ->add_option("--seeds", result.seeds,
                 "Use only the first N seeds of the study [all]")
    ->check(CLI::Range(1, 1000));
  study->add_option("--jobs", result.jobs, "Number of concurrent runs [1]")
    ->check(CLI::Range(1, 1024));
  study
    ->add_option("--threads", result.threads,
                 "Compute threads per run [cores / jobs]")
    ->check(CLI::Range(1, 1024));
  add_plugin_option(*study, result);
  add_json_option(*study, result);

  auto list = app.add_subcommand(
    "list",
    "List the available protocols, models, datasets or other components.");
  list->add_option("kind", result.kind, "Component type")
    ->required()
    ->type_name("{protocols,models,datasets,partitions,optimizers,schedules,"
                "topologies,swaps,compressors}");
  add_plugin_option(*list, result);
  add_json_option(*list, result);

  auto conform = app.add_subcommand(
    "conform", "Run the conformance suite on a protocol: unreliable links, "
               "crashes, determinism, convergence.");
  conform
    ->add_option("plugin", result.plugins,
                 "Plugin (shared library) that provides the protocol; omit for "
                 "built-in protocols")
    ->type_name("PATH");
  conform
    ->add_option("--protocol", result.protocol, "Name of the protocol to test")
    ->required();
  add_settings_option(*conform, result,
                      "key=value for all checks, except those that set the key "
                      "themselves; repeatable");
  conform
    ->add_option("--out", result.out,
                 "Output directory for scenarios and results "
                 "[runs/conform-<protocol>-<time>]")
    ->type_name("PATH");
  add_force_option(*conform, result);
  conform
    ->add_option("--limit", result.limit,
                 "Wall-clock time limit per run, in seconds [20]")
    ->check(CLI::Range(1, 3600));
  add_json_option(*conform, result);

  auto chaos
    = app.add_subcommand("storm", "Run a scenario's protocol repeatedly under "
                                  "random faults and check invariants.");
  chaos->add_option("scenario", result.scenario, "Scenario file (TOML)")
    ->required()
    ->type_name("PATH");
  add_settings_option(*chaos, result,
                      "Override a scenario key (key=value); repeatable");
  chaos
    ->add_option("--runs", result.runs,
                 "Number of runs, each with different faults [1000]")
    ->check(CLI::Range(int64_t{1}, int64_t{1'000'000'000}));
  chaos
    ->add_option("--first-seed", result.first_seed,
                 "Seed of the first run; later runs use consecutive seeds [1]")
    ->check(CLI::Range(int64_t{0}, int64_t{1'000'000'000'000}));
  chaos
    ->add_option(
      "--faults", result.faults,
      "Inject only these of a seed's faults, numbered from 1, e.g. 2,5 [all]")
    ->delimiter(',')
    ->check(CLI::Range(1, 100));
  chaos->add_option("--jobs", result.jobs, "Number of concurrent runs [1]")
    ->check(CLI::Range(1, 1024));
  add_plugin_option(*chaos, result);
  add_json_option(*chaos, result);

  auto document = app.add_subcommand(
    "document",
    "Print the scenario reference, the man page or a shell completion script.");
  document
    ->add_option("what", result.document,
                 "scenario: reference of all keys; man: man page; bash, zsh: "
                 "completion script")
    ->check(CLI::IsMember({"scenario", "man", "bash", "zsh"}));

  add_recording_commands(app, result);
  add_replay_command(app, result);
  add_view_command(app, result);
  add_report_command(app, result);
  add_landscape_command(app, result);
  add_topology_command(app, result);
  add_evaluate_command(app, result);
  add_cluster_commands(app, result);
}

parsed_command_line parse_command_line(int argc, char** argv) {
  cli_options result;
  CLI::App app;
  describe_command_line(app, result);
  try {
    app.parse(argc, argv);
    reject_options_before_subcommand(app);
    reject_conflicting_shorthands(result);
    for (const auto& [name, what] : commands)
      if (app.got_subcommand(name))
        result.what = what;
    if (result.what == command::study
        && app.get_subcommand("study")->count("--seeds") == 0)
      result.seeds = 0;
    if (result.what == command::run && app.count("--scenario") == 0)
      throw CLI::RequiredError("--scenario");
  } catch (const CLI::Success& e) {
    return {{}, app.exit(e)};
  } catch (const CLI::ParseError& e) {
    std::cerr << "error: " << e.what() << "; see caps_runtime --help\n";
    return {{}, static_cast<int>(exit_code::bad_input)};
  } catch (const input_error& e) {
    std::cerr << "error: " << e.what() << '\n';
    return {{}, static_cast<int>(exit_code::bad_input)};
  }
  return {result, 0};
}

} // namespace caps
