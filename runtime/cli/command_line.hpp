#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <CLI/CLI.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace caps {

/// Parses the arguments of `caps_runtime` with CLI11, and executes the command
/// that they select. `run_program` is its main user.
///
/// A command consists of an options struct derived from `common_options`, a
/// `declare` function that binds command-line flags to the struct's fields, and
/// a handler. The handler is usually a library function, such as `resume_run`,
/// which receives the filled struct and knows nothing about parsing.
class command_line {
public:
  /// Registers all commands.
  command_line();

  /// Parses the arguments that follow the program name.
  /// @returns an exit code if there is nothing to execute (`--help`,
  ///   `--version`, a usage error)
  std::optional<int> parse(std::vector<std::string> arguments);

  /// Calls the handler of the parsed command, and passes on its exceptions.
  /// @pre `parse` has returned no exit code
  exit_code execute() const;

  /// Returns all declarations, for generating the man page and completions.
  const CLI::App& parser() const { return app_; }

  /// Sets the `--help` heading for the commands added next. An empty title
  /// hides them from the help, the man page and the completions.
  void begin_group(std::string title) { group_ = std::move(title); }

  /// Adds a command.
  /// @param declare binds the command's flags to its options
  /// @param handler takes the options and returns an `exit_code`. If it also
  ///   takes `components`, it gets the built-in ones and those of `--plugin`.
  template <class Options, class Handler>
  void add(const std::string& name, const std::string& description,
           void (*declare)(CLI::App&, Options&), Handler handler) {
    bind(*app_.add_subcommand(name, description)->group(group_), declare,
         handler);
  }

  /// Adds a command of the Python package, which parses its own options.
  void add_python(const std::string& name, const std::string& description);

  /// Like `add`, for an invocation without a command name.
  template <class Options, class Handler>
  void set_default(void (*declare)(CLI::App&, Options&), Handler handler) {
    bind(app_, declare, handler);
  }

private:
  template <class Options, class Handler>
  void bind(CLI::App& command, void (*declare)(CLI::App&, Options&),
            Handler handler) {
    // CLI11 keeps references to the fields, so the struct must outlive this
    // call.
    auto options = std::make_shared<Options>();
    declare(command, *options);
    actions_[&command] = [options, handler] {
      if constexpr (std::is_invocable_v<Handler, const Options&>)
        return handler(*options);
      else
        return handler(*options, load_components(*options));
    };
  }

  /// Loads the plugins, and sets the policy that decides whether code named by
  /// a scenario may run.
  static components load_components(const common_options& options);

  CLI::App app_;
  std::string group_;
  /// The handler of each command, bound to its options.
  std::map<const CLI::App*, std::function<exit_code()>> actions_;
  /// The arguments after the name of a Python command.
  std::vector<std::string> forwarded_;
};

/// Whether a command was added by `add_python`. Such a command accepts any
/// arguments, and has only the `--help` option that CLI11 adds by itself.
inline bool is_forwarded(const CLI::App& command) {
  return command.get_prefix_command() && command.get_options().size() <= 1;
}

// One function and source file per group of commands.
void add_run_commands(command_line& cli);
void add_experiment_commands(command_line& cli);
void add_result_commands(command_line& cli);
void add_recording_commands(command_line& cli);
void add_cluster_commands(command_line& cli);
void add_reference_commands(command_line& cli);

} // namespace caps
