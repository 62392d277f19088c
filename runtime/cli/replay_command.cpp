#include "runtime/cli/replay_command.hpp"

#include "models/base/options.hpp"
#include "runtime/cli/commands.hpp"
#include "runtime/cli/common_options.hpp"
#include "runtime/cli/plugin_options.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/debugger/prompt.hpp"
#include "runtime/recording/debugger/session.hpp"
#include "runtime/recording/debugger/snapshot_states.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/states_on_demand.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <unistd.h>

#include <cstdio>
#include <iostream>

namespace caps {

void add_replay_command(CLI::App& app, cli_options& to) {
  auto replay
    = app.add_subcommand("replay", "Step through a recorded run in the "
                                   "debugger, interactively or from a script.");
  add_recording_argument(*replay, "recording", to.recording);
  auto commands
    = replay
        ->add_option("--command", to.commands,
                     "Debugger command, such as \"until staleness > 4\"; "
                     "repeatable [read commands from standard input]")
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
        ->allow_extra_args(false);
  replay->add_flag("--json", to.json, "Print each result as a JSON object");
  replay->add_option("--time-limit", to.time_limit,
                     "Time limit per command [10min]");
  auto verify
    = replay
        ->add_flag(
          "--verify", to.verify,
          "Re-execute the run and compare every event with the recording")
        ->excludes(commands)
        ->excludes("--json")
        ->excludes("--time-limit");
  replay
    ->add_option(
      "--resume-at", to.resume_at,
      "After this event, snapshot all nodes and continue with restored copies")
    ->needs(verify)
    ->check(CLI::PositiveNumber);
  add_consent_options(*replay, to);
  replay->add_option("--threads", to.threads, "Compute threads [one per core]")
    ->check(CLI::Range(1, 1024));
  replay->footer("The command 'help' lists all commands; 'help <command>' "
                 "explains one.");
}

exit_code replay_command(const cli_options& options, const components& known) {
  if (options.verify)
    return replay_check_command(options, known);
  ignore_sigpipe();
  recording_file file{options.recording};
  auto differs = select_kernels_for(file);
  snapshot_states states{file};
  session walk{file, states};
  walk.set_exact_provider([&] {
    if (differs)
      std::fputs(fmt::format("warning: {}\n", *differs).c_str(), stderr);
    return std::make_unique<states_on_demand>(
      file, plan_of(file, known, consent_of(options)), options.thread_count());
  });
  if (!options.time_limit.empty())
    walk.limit(parse_duration(options.time_limit));
  auto format
    = options.json ? replay_output_format::json : replay_output_format::text;
  if (!options.commands.empty())
    run_lines(walk, options.commands, format, stdout);
  else if (isatty(STDIN_FILENO) != 0)
    run_prompt(walk, format);
  else
    run_lines(walk, std::cin, format, stdout);
  return exit_code::success;
}

} // namespace caps
