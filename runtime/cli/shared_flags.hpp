#pragma once

#include "runtime/cluster/hosts/scheduler_options.hpp"
#include "runtime/os/common_options.hpp"

#include <CLI/CLI.hpp>
#include <filesystem>
#include <string>
#include <vector>

// Options that several commands accept, declared once so that their names,
// limits and help texts agree.

namespace caps {

/// Returns `path` if it exists, or else the installed example of that name, so
/// that `scenarios/ring3.toml` works without a clone. If there is neither,
/// returns `path`.
std::string local_or_installed(const std::string& path);

/// Adds an option or argument whose values are files or directories. The shell
/// completions and the man page recognize it by its type name.
template <class Value>
CLI::Option* add_path_option(CLI::App& app, const std::string& name,
                             Value& value, const std::string& text) {
  return app.add_option(name, value, text)->type_name("PATH");
}

/// Lets `option` be repeated, with one value each time. Otherwise it would also
/// consume a positional argument that follows it.
CLI::Option* repeatable(CLI::Option* option);

/// Adds a required argument that takes a recording or its run directory.
void add_recording_argument(CLI::App& app, const std::string& name,
                            std::filesystem::path& result);

/// Adds an option that takes a position in a recording, such as "1.5s" or "step
/// 5", like the debugger's `goto`.
/// @param purpose the start of the help text
/// @param fallback the default that the help text names; empty for none
CLI::Option* add_position_option(CLI::App& app, const std::string& name,
                                 std::string& position,
                                 const std::string& purpose,
                                 const std::string& fallback = {});

/// Adds `--set` with the help text `text`.
void add_settings_option(CLI::App& app, std::vector<std::string>& settings,
                         const std::string& text
                         = "Override a scenario key (key=value); repeatable");

/// Adds `--force`, which overwrites the results in `--out`.
void add_force_option(CLI::App& app, bool& force);

/// Adds `--threads` with the help text `text`.
void add_threads_option(CLI::App& app, common_options& options,
                        const std::string& text
                        = "Compute threads [one per core]");

/// Adds `--json`.
void add_json_option(CLI::App& app, common_options& options);

/// Adds `--plugin`, for commands that look up components by name.
void add_plugin_option(CLI::App& app, common_options& options);

/// Adds `--plugin` and `--trust`, for commands that open a scenario or run
/// that may be somebody else's. Without `--trust`, such a command asks before
/// it runs the plugins or Python code that the scenario names.
void add_consent_options(CLI::App& app, common_options& options);

/// Adds the options for running under a job scheduler: `--slurm`, `--mpi`,
/// `--cluster`, `--port` and `--join-timeout`.
void add_scheduler_options(CLI::App& app, scheduler_options& options);

} // namespace caps
