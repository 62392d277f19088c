#pragma once

#include "runtime/cli/options.hpp"

namespace CLI {
class App;
} // namespace CLI

namespace caps {

/// Adds the subcommands that verify, fork, resume, compare and merge
/// recordings, analyze races and calibrate the simulator.
void add_recording_commands(CLI::App& app, cli_options& result);

} // namespace caps
