// Implements `caps_runtime launch`, which simulates a user's unmodified
// torch.distributed script or Flower app. It translates the command line into
// keys of [protocol], and runs the scenario with them.

#include "runtime/run/launch_program.hpp"

#include "runtime/bridge/programs/program_factory.hpp"
#include "runtime/run/run_scenario.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <iterator>

#include <unistd.h>

namespace caps {

namespace {

/// Translates a script or module and its arguments into scenario overrides.
std::vector<std::string> command_settings(const launch_options& options) {
  auto word = options.command.begin();
  auto is_module = *word == "-m" || *word == "--module";
  if (is_module && ++word == options.command.end())
    throw input_error("launch: -m needs the name of a module");
  if (word->starts_with('-'))
    throw input_error(fmt::format(
      "launch: unknown option '{}'; the scenario replaces the options of "
      "torchrun, and those of the script follow its name",
      *word));
  std::vector<std::string> arguments;
  std::transform(word + 1, options.command.end(), std::back_inserter(arguments),
                 [](const std::string& x) { return toml_string(x); });
  return {options.is_flower_script ? "protocol.name=flower"
                                   : "protocol.name=torch_distributed",
          (is_module ? "protocol.module=" : "protocol.script=")
            + toml_string(*word),
          fmt::format("protocol.arguments=[{}]", fmt::join(arguments, ", "))};
}

std::vector<std::string> program_settings(const launch_options& options) {
  if (std::error_code unknown;
      std::filesystem::is_regular_file(options.flower, unknown))
    throw input_error(
      fmt::format("launch: --flower expects the directory of an app; for a "
                  "script, write --flower-script {}",
                  options.flower));
  if (options.command.empty() == options.flower.empty())
    throw input_error("launch: expected either a script or --flower, as in "
                      "`launch --scenario FILE train.py --lr 0.1`");
  if (options.flower.empty())
    return command_settings(options);
  return {"protocol.name=flower", "protocol.app=" + toml_string(options.flower),
          "protocol.run_config=" + toml_string(options.run_config)};
}

} // namespace

exit_code launch_program(const launch_options& options,
                         const components& registry) {
  run_options run = options;
  run.settings = program_settings(options);
  run.settings.push_back(
    "protocol.directory="
    + toml_string(std::filesystem::current_path().string()));
  if (options.emulates_cuda)
    run.settings.emplace_back("protocol.emulate_cuda=true");
  // The user's overrides come last, so that they take precedence.
  std::ranges::copy(options.settings, std::back_inserter(run.settings));
  // With --json, the program prints to standard error, its default.
  if (!options.json)
    send_program_output_to(STDOUT_FILENO);
  return run_scenario(run, registry);
}

} // namespace caps
