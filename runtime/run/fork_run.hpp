#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The options of the `fork` command.
struct fork_options : common_options {
  /// The recording of the run to branch from.
  std::filesystem::path recording;
  /// The point of the recording from which `settings` apply: "start", "end", an
  /// event number, a time such as "1.5s", "step N", "round N" or "epoch N".
  std::string at = "start";
  /// Scenario overrides (key=value).
  std::vector<std::string> settings;
  /// Reach `at` by re-executing from the first event instead of restoring a run
  /// snapshot. Unlike `at = "start"`, it does not apply `settings` earlier.
  bool from_start = false;
  /// Output directory; empty for a new one in runs/.
  std::filesystem::path out;
  /// Overwrite earlier results.
  bool force = false;
  /// From the debugger: the names of the code that its user has approved.
  std::vector<std::string> approved_code{};
  /// From the debugger: the descriptor for a `fork_outcome`; otherwise -1.
  int outcome_fd = -1;
};

/// Ends the error of a fork whose settings are valid only at the start.
inline constexpr std::string_view fork_at_start_advice
  = "; to run these settings from the start, fork with --at start";

/// Branches a recording at an event and continues it with new settings on the
/// virtual clock. A fork at the start runs the recorded scenario anew, so it
/// can also change settings that are fixed during a run.
/// @returns the outcome of the new run
/// @throws input_error if the event does not exist or a key cannot change
/// @throws data_error if the recording is corrupt
exit_code fork_run(const fork_options& options, const components& registry);

} // namespace caps
