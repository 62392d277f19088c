#pragma once

#include "messages/base/errors.hpp"
#include "runtime/run/run_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// The options of the `resume` command.
struct resume_options : execution_options {
  /// The run directory, or the run.caps in it.
  std::filesystem::path recording;
  /// Scenario overrides (key=value); only the run's length can be raised.
  std::vector<std::string> settings;
  /// Re-execute from the first event instead of restoring a run snapshot.
  bool from_start = false;
};

/// Whether resuming a run that ended with `code` could not change its outcome.
constexpr bool is_final(exit_code code) {
  return code == exit_code::success || code == exit_code::diverged;
}

/// Continues an interrupted, killed or failed run in its own directory. A
/// real-clock run can continue on any number of processes or hosts. A finished
/// or diverged run is left unchanged, unless `settings` extend it.
/// @returns the outcome of the run
/// @throws data_error if the run has no usable recording
exit_code resume_run(const resume_options& options, const components& registry);

} // namespace caps
