#pragma once

#include "models/base/errors.hpp"
#include "runtime/cli/options.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace CLI {
class App;
} // namespace CLI

namespace caps {

/// Adds the subcommand `race`, which stores its options in `to`.
void add_race_command(CLI::App& app, cli_options& to);

/// Prints the pairs of events that a node could have received in the opposite
/// order, and the effect of reordering them.
exit_code race_command(const cli_options& options, const components& known);

} // namespace caps
