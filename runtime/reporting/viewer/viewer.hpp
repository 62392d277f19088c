// Starts the browser viewer for a recording or a live run.

#pragma once

#include "messages/base/errors.hpp"
#include "runtime/cluster/control/child_process.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

namespace caps {

struct run_plan;

/// The options of the `viewer` command.
struct viewer_options : common_options {
  /// Run directories or recordings; empty for a small demo run.
  std::vector<std::filesystem::path> input_runs;
  /// Wait for runs to start, and treat "HOST:PORT" as a cluster head to follow.
  bool live = false;
  /// This host's identity directory; empty for the default.
  std::filesystem::path identity;
  /// HTTP port on the loopback interface; 0 for a free one.
  uint16_t port = 0;
  /// The position to show first (see `move_to_position`); empty for none.
  std::string at;
  /// Open the default browser.
  bool open = false;
  /// Time limit per debugger command, such as "30s"; empty for the default.
  std::string time_limit;
};

/// Prints the viewer's URL and serves it until Ctrl-C.
/// @param check_plan throws to refuse the re-execution of a run
exit_code serve_viewer(const viewer_options& options,
                       const components& registry,
                       const std::function<void(const run_plan&)>& check_plan);

/// A child process that serves the viewer for this process's run (`--viewer`).
class viewer_process {
public:
  /// Starts the viewer, which prints its URL once a recording appears in `out`.
  /// @param to_stderr print the URL to standard error instead of standard
  ///   output
  viewer_process(const std::filesystem::path& out, bool to_stderr);

  /// Keeps the viewer running after the run, until Ctrl-C.
  void wait_for_interrupt();

private:
  child_process page_;
};

} // namespace caps
