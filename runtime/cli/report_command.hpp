#pragma once

#include "models/base/errors.hpp"
#include "runtime/cli/options.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace CLI {
class App;
} // namespace CLI

namespace caps {

/// Adds the subcommand `report`, which stores its options in `to`.
void add_report_command(CLI::App& app, cli_options& to);

/// Writes an HTML report on one or more runs, and optionally exports its
/// figures and tables.
exit_code report_command(const cli_options& options, const components& known);

} // namespace caps
