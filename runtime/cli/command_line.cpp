// Parses the arguments of `caps_runtime` with CLI11, and executes the command
// that they select.

#include "runtime/cli/command_line.hpp"

#include "runtime/cli/command_reference.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/os/python_command.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/version.hpp"
#include "runtime/recording/debugger/cursor.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/plugin/loader.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace caps {

namespace {

constexpr auto program_description
  = "Simulate or run the distributed training that a scenario file describes.";

/// The start of `--help`, which must fit a terminal of 24 lines and 80 columns.
constexpr auto short_help_start
  = R"(Example: caps_runtime --scenario scenarios/ring3.toml --set link.latency=50ms

Simulates or runs the distributed training that a scenario file describes.
  --scenario PATH   Scenario file to run (TOML)
  --set KEY=VALUE   Override a key of the scenario; repeatable
  --seed N          Seed of the run's random numbers
  --out PATH        Output directory [runs/<scenario>-<time>]
  --force           Overwrite earlier results in --out
  --processes N     Run in N local processes; more than one uses the real clock
  --json            Print only the final summary, as JSON
  --help-all        Show all options (also for clusters), commands, exit codes

Other commands; caps_runtime COMMAND --help explains each:)";

/// The end of `--help-all` and of the man page.
constexpr auto help_footer
  = R"(Use caps_runtime COMMAND --help for the options of a command.

Exit codes: 0 success, 1 system error, 2 invalid scenario or command line,
3 data missing or corrupt, 4 training diverged, 5 node lost or timed out,
130 interrupted (partial results are saved).

Examples:
  caps_runtime download fashion_mnist
  caps_runtime --scenario scenarios/ring3.toml
  caps_runtime --scenario scenarios/ring3.toml --set optimizer.lr=0.05 --seed 7
  caps_runtime --scenario scenarios/ring3.toml --processes 3
  caps_runtime --scenario scenarios/ring3.toml --hosts hosts.toml
  caps_runtime check scenarios/ring3.toml
  caps_runtime compare scenarios/reproductions/p2p/ring8-small/*.toml
  caps_runtime study scenarios/reproductions/ps/delays.study.toml --jobs 2
  caps_runtime list protocols
  caps_runtime topology --nodes 32
  caps_runtime test-protocol my_protocol.so --protocol my_protocol
  caps_runtime chaos scenarios/protocols/dsgd.toml --runs 10000 --jobs 2
  caps_runtime replay runs/ring3/run.caps
  caps_runtime viewer runs/ring3
  caps_runtime report runs/ring3
  caps_runtime evaluate runs/ring3 --top-k 3
  caps_runtime landscape runs/ring3 --grid 51 --samples 2000
  caps_runtime check-recording runs/ring3/run.caps
  caps_runtime resume runs/ring3
  caps_runtime fork runs/ring3 --at 10s --set node.0.slowdown=1)";

/// Returns the text of `--help`: an example, the common options of a run, and
/// one line for each group of commands.
std::string short_help(const CLI::App& app) {
  std::string text = short_help_start;
  std::string heading;
  for (const auto& command : describe_commands(app)) {
    if (command.name.empty())
      continue;
    if (std::exchange(heading, command.group) == command.group)
      text += ", " + command.name;
    else
      text += fmt::format("\n  {:<18}{}", heading, command.name);
  }
  return text + "\n";
}

/// Refuses a command line such as `caps_runtime --seed 1 check FILE`. Options
/// before the command's name belong to a plain run, so the command would
/// silently ignore them.
void reject_options_before_subcommand(const CLI::App& app) {
  for (const auto* subcommand : app.get_subcommands())
    for (const auto* option : app.get_options())
      if (option->count() > 0)
        throw CLI::ValidationError(
          option->get_name(),
          fmt::format("options must follow the command '{}'",
                      subcommand->get_name()));
}

bool is_python_command(const CLI::App& app, const std::string& name) {
  return std::ranges::any_of(app.get_subcommands({}), [&](const auto* command) {
    return command->get_name() == name && is_forwarded(*command);
  });
}

/// Joins "step" and "5" in `--at step 5`, a position in a recording, into one
/// argument, so that users need no quotes. We cannot declare `--at` with one or
/// two values instead: in `--at 5 runs/ring3`, it would take the recording as
/// its second value.
void join_position_words(std::vector<std::string>& arguments) {
  // The arguments of `launch` may belong to the user's script.
  if (arguments.empty() || arguments.front() == "launch")
    return;
  for (size_t i = 0; i + 2 < arguments.size(); ++i)
    if ((arguments[i] == "--at" || arguments[i] == "--resume-at")
        && stride_of(arguments[i + 1])) {
      arguments[i + 1] += " " + arguments[i + 2];
      arguments.erase(arguments.begin() + static_cast<std::ptrdiff_t>(i + 2));
    }
}

/// Returns whether the first argument tries to run a scenario as other programs
/// do: with the command `run`, or with the bare file name.
bool is_misplaced_run(std::string_view first) {
  return first == "run"
         || (!first.starts_with('-') && first.ends_with(".toml"));
}

} // namespace

command_line::command_line() : app_(program_description, "caps_runtime") {
  app_.set_version_flag("--version", long_version_text);
  app_.require_subcommand(0, 1);
  app_.option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::Throw);
  app_.get_formatter()->label("SUBCOMMAND", "COMMAND");
  add_run_commands(*this);
  add_experiment_commands(*this);
  add_result_commands(*this);
  add_recording_commands(*this);
  add_cluster_commands(*this);
  add_reference_commands(*this);
  // Set last, so that the commands do not inherit them.
  app_.set_help_all_flag("--help-all", "Print all options and commands");
  app_.footer(help_footer);
}

void command_line::add_python(const std::string& name,
                              const std::string& description) {
  auto* command = app_.add_subcommand(name, description)->group(group_);
  command->prefix_command();
  actions_[command]
    = [this, name]() -> exit_code { exec_python_command(name, forwarded_); };
}

std::optional<int> command_line::parse(std::vector<std::string> arguments) {
  // Python parses the arguments of its own commands, including `--help`, so
  // CLI11 must see only the name of the command.
  if (!arguments.empty() && is_python_command(app_, arguments.front())) {
    forwarded_.assign(arguments.begin() + 1, arguments.end());
    arguments.resize(1);
  }
  join_position_words(arguments);
  try {
    if (!arguments.empty() && is_misplaced_run(arguments.front()))
      throw input_error(
        fmt::format("'{}' is not a command; to run a scenario, use "
                    "caps_runtime --scenario FILE",
                    arguments.front()));
    std::ranges::reverse(arguments); // CLI11 consumes them from the back
    app_.parse(std::move(arguments));
    reject_options_before_subcommand(app_);
    // Declaring `--scenario` as required would demand it of every command.
    if (app_.get_subcommands().empty() && app_.count("--scenario") == 0)
      throw CLI::RequiredError("--scenario");
    return std::nullopt;
  } catch (const CLI::CallForHelp&) {
    print_text(app_.get_subcommands().empty() ? short_help(app_) : app_.help());
    return static_cast<int>(exit_code::success);
  } catch (const CLI::CallForAllHelp&) {
    // CLI11's own answer would add the options of every command.
    print_text(app_.help());
    return static_cast<int>(exit_code::success);
  } catch (const CLI::Success& e) {
    return app_.exit(e);
  } catch (const CLI::ParseError& e) {
    print_diagnostic("error: {}; see caps_runtime --help\n", e.what());
  } catch (const input_error& e) {
    print_diagnostic("error: {}\n", e.what());
  }
  return static_cast<int>(exit_code::bad_input);
}

exit_code command_line::execute() const {
  auto selected = app_.get_subcommands();
  return actions_.at(selected.empty() ? &app_ : selected.front())();
}

components command_line::load_components(const common_options& options) {
  auto result = built_in_components();
  for (const auto& file : options.plugins)
    result = with_plugin(result, file);
  if (options.trust)
    result.policy = trust_all;
  else if (options.asks_before_code)
    result.policy = ask_before_code();
  return result;
}

} // namespace caps
