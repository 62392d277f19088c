// Declares the commands that debug, compare, check or merge recordings. A
// recording is the file run.caps with a run's events. A position is a point in
// it, such as a step or a time, and a part is the recording of one process.

#include "runtime/cli/command_line.hpp"
#include "runtime/cli/shared_flags.hpp"
#include "runtime/experiments/analysis/recording_tools.hpp"

namespace caps {

namespace {

void declare_replay(CLI::App& app, replay_options& options) {
  add_recording_argument(app, "recording", options.recording);
  add_position_option(app, "--at", options.at, "Where to start", "start");
  auto commands = repeatable(
    app.add_option("--command", options.commands,
                   "Debugger command, such as \"until staleness > 4\"; "
                   "repeatable [read commands from standard input]"));
  app.add_flag("--json", options.json, "Print each result as a JSON object");
  app.add_option("--time-limit", options.time_limit,
                 "Time limit per command [10min]");
  auto verify
    = app
        .add_flag("--verify", options.verify,
                  "Re-execute the run, and check every event and run snapshot")
        ->excludes(commands)
        ->excludes("--at")
        ->excludes("--json")
        ->excludes("--time-limit");
  add_position_option(
    app, "--resume-at", options.resume_at,
    "Where to snapshot all nodes and continue with restored copies")
    ->needs(verify);
  // Hidden option, used by `Run.replay` in Python.
  app.add_option("--channel", options.channel_fd)->group("");
  add_consent_options(app, options);
  add_threads_option(app, options);
  app.footer("The command 'help' lists all commands; 'help <command>' "
             "explains one.");
}

void declare_diff(CLI::App& app, diff_options& options) {
  add_recording_argument(app, "first", options.recording);
  add_recording_argument(app, "second", options.other_recording);
  add_json_option(app, options);
}

void declare_check_recording(CLI::App& app, check_recording_options& options) {
  add_recording_argument(app, "recording", options.recording);
  add_json_option(app, options);
}

void declare_merge(CLI::App& app, merge_options& options) {
  add_path_option(app, "part", options.parts, "Recording parts (part-N.caps)")
    ->required();
  add_path_option(app, "--out", options.out, "Output file [run.caps]");
  app.add_flag("--force", options.force, "Overwrite an existing file");
  add_json_option(app, options);
}

} // namespace

void add_recording_commands(command_line& cli) {
  cli.begin_group("Debugging");
  cli.add("replay",
          "Step through a recorded run in the "
          "debugger, interactively or from a script.",
          declare_replay, replay_recording);
  cli.add(
    "diff",
    "Show where two recordings diverge and compare their learning curves.",
    declare_diff, diff_recordings);
  cli.add(
    "check-recording",
    "Check the integrity of a recording and report the first corrupt record.",
    declare_check_recording, check_recording_file);
  cli.add("merge",
          "Merge the per-process recording parts of a "
          "killed run into one recording.",
          declare_merge, merge_recording_parts);
}

} // namespace caps
