#include "runtime/cli/recording_options.hpp"

#include "runtime/cli/common_options.hpp"
#include "runtime/cli/plugin_options.hpp"
#include "runtime/cli/race_command.hpp"

#include <CLI/CLI.hpp>

namespace caps {

void add_recording_commands(CLI::App& app, cli_options& result) {
  auto verify = app.add_subcommand(
    "verify",
    "Check the integrity of a recording and report the first corrupt record.");
  add_recording_argument(*verify, "recording", result.recording);
  add_json_option(*verify, result);

  auto fork = app.add_subcommand(
    "fork", "Branch a recording at an event, with new settings.");
  add_recording_argument(*fork, "recording", result.recording);
  fork
    ->add_option("--at", result.at,
                 "Event after which the --set overrides apply")
    ->required();
  add_settings_option(*fork, result,
                      "Override a key of [link], [edge], [fault], [compute], "
                      "[node], [optimizer], [protocol] or [schedule] after the "
                      "fork (key=value); repeatable");
  fork
    ->add_option("--out", result.out,
                 "Output directory [runs/<scenario>-fork-<time>]")
    ->type_name("PATH");
  add_consent_options(*fork, result);
  fork->add_flag("--from-start", result.from_start,
                 "Re-execute from the first event instead of the last run "
                 "snapshot before the fork");
  add_force_option(*fork, result);
  add_threads_option(*fork, result);
  fork->add_flag("--quiet", result.quiet, "Print only errors");
  fork->add_flag("--json", result.json,
                 "Print only the final summary, as JSON");

  auto resume
    = app.add_subcommand("resume", "Resume an interrupted or killed run.");
  resume
    ->add_option("results", result.recording,
                 "Run directory, or the run.caps in it")
    ->required()
    ->type_name("PATH");
  // Hidden option, accepted only to reject it with a hint.
  resume->add_option("--set", result.settings)->group("");
  add_consent_options(*resume, result);
  resume->add_flag(
    "--from-start", result.from_start,
    "Re-execute from the first event instead of the last run snapshot");
  add_threads_option(*resume, result);
  resume->add_flag("--quiet", result.quiet, "Print only errors");
  resume->add_flag("--json", result.json,
                   "Print only the final summary, as JSON");

  add_race_command(app, result);

  auto diff = app.add_subcommand(
    "diff",
    "Show where two recordings diverge and compare their learning curves.");
  add_recording_argument(*diff, "first", result.recording);
  add_recording_argument(*diff, "second", result.other_recording);
  add_json_option(*diff, result);

  auto merge
    = app.add_subcommand("merge", "Merge the per-process recording shards of a "
                                  "killed run into one recording.");
  merge->add_option("part", result.parts, "Recording shards (part-N.caps)")
    ->required()
    ->type_name("PATH");
  merge->add_option("--out", result.out, "Output file [run.caps]")
    ->type_name("PATH");
  merge->add_flag("--force", result.force, "Overwrite an existing file");
  add_json_option(*merge, result);

  auto twin = app.add_subcommand(
    "twin", "Calibrate the simulator: write a scenario with the step times and "
            "latencies of a recorded run.");
  add_recording_argument(*twin, "recording", result.recording);
  twin
    ->add_option("--out", result.out,
                 "Scenario file to write; timing traces go in a directory of "
                 "the same name [only print the measurements]")
    ->type_name("PATH");
  twin->add_flag("--pooled", result.pooled,
                 "Pool the timings of all nodes and of all edges, to simulate "
                 "more nodes or another topology");
  twin->add_flag("--force", result.force, "Overwrite existing files");
  add_consent_options(*twin, result);
  add_json_option(*twin, result);
}

} // namespace caps
