#pragma once

#include "runtime/cli/options.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"

namespace CLI {
class App;
} // namespace CLI

namespace caps {

/// Adds `--plugin`, for commands that look up components by name.
void add_plugin_option(CLI::App& to, cli_options& result);

/// Adds `--plugin` and `--trust`, for commands that re-execute a recording.
void add_consent_options(CLI::App& to, cli_options& result);

/// Returns the policy for loading plugins named in a recording. `--trust`
/// allows all of them; otherwise the user is prompted, and without a terminal
/// none are loaded.
plugin_consent consent_of(const cli_options& options);

} // namespace caps
