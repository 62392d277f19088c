#pragma once

#include "models/base/errors.hpp"
#include "runtime/cli/options.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace CLI {
class App;
} // namespace CLI

namespace caps {

/// Adds the subcommand `evaluate`, which stores its options in `to`.
void add_evaluate_command(CLI::App& app, cli_options& to);

/// Evaluates checkpoints (safetensors files) on their scenario's dataset.
exit_code evaluate_command(const cli_options& options, const components& known);

} // namespace caps
