#pragma once

#include "runtime/cli/options.hpp"

#include <filesystem>
#include <string>

namespace CLI {
class App;
} // namespace CLI

namespace caps {

// Command-line options shared by several subcommands.

/// Adds a required argument that takes a recording or its run directory.
void add_recording_argument(CLI::App& to, const std::string& name,
                            std::filesystem::path& result);

/// Adds `--set` with the help text `text`.
void add_settings_option(CLI::App& to, cli_options& result,
                         const std::string& text);

/// Adds `--threads`.
void add_threads_option(CLI::App& to, cli_options& result);

/// Adds `--force`, which overwrites the results in `--out`.
void add_force_option(CLI::App& to, cli_options& result);

/// Adds `--json`.
void add_json_option(CLI::App& to, cli_options& result);

} // namespace caps
