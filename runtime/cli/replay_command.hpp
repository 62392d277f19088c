#pragma once

#include "models/base/errors.hpp"
#include "runtime/cli/options.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace CLI {
class App;
} // namespace CLI

namespace caps {

/// Adds the subcommand `replay`, which stores its options in `to`.
void add_replay_command(CLI::App& app, cli_options& to);

/// Opens a recording in the replay debugger, interactively or with scripted
/// commands. With `--verify`, re-executes it instead.
exit_code replay_command(const cli_options& options, const components& known);

} // namespace caps
