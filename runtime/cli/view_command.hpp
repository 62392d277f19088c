#pragma once

#include "models/base/errors.hpp"
#include "runtime/cli/options.hpp"
#include "runtime/cluster/control/child_process.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>

namespace CLI {
class App;
} // namespace CLI

namespace caps {

/// Adds the subcommand `view`, which stores its options in `to`.
void add_view_command(CLI::App& app, cli_options& to);

/// Serves the browser viewer for recordings until Ctrl-C.
exit_code view_command(const cli_options& options, const components& known);

/// A child process that serves the viewer for this process's run (`--view`).
class viewer_process {
public:
  /// Starts the viewer, which prints its URL once a recording appears in `out`.
  /// @param aside print the URL to standard error instead of standard output
  viewer_process(const std::filesystem::path& out, bool aside);

  /// Keeps the viewer running after the run, until Ctrl-C.
  void wait_for_interrupt();

private:
  child_process page_;
};

} // namespace caps
