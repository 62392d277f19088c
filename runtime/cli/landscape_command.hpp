#pragma once

#include "models/base/errors.hpp"
#include "runtime/cli/options.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace CLI {
class App;
} // namespace CLI

namespace caps {

/// Adds the subcommand `landscape`, which stores its options in `to`.
void add_landscape_command(CLI::App& app, cli_options& to);

/// Computes and plots the loss on a plane through a run's parameters, with the
/// trajectories of one or more runs.
/// @throws error with `exit_code::interrupted` on interrupt; completed rows are
///   kept
exit_code landscape_command(const cli_options& options,
                            const components& known);

} // namespace caps
