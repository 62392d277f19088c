#pragma once

#include "models/base/errors.hpp"
#include "runtime/cli/options.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace CLI {
class App;
} // namespace CLI

namespace caps {

/// Adds the subcommand `topology`, which stores its options in `to`.
void add_topology_command(CLI::App& app, cli_options& to);

/// Prints the edge count, degree, spectral gap and mixing time of topologies,
/// and optionally plots them.
exit_code topology_command(const cli_options& options, const components& known);

} // namespace caps
