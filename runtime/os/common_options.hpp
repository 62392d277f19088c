#pragma once

#include "runtime/os/this_process.hpp"

#include <cstddef>
#include <filesystem>
#include <vector>

namespace caps {

/// Options shared by the top-level operations, such as `run_scenario`,
/// `resume_run` and `export_landscape`.
struct common_options {
  /// Compute threads; 0 for one per core.
  size_t threads = 0;
  /// Print only errors.
  bool quiet = false;
  /// Print the result as JSON instead of text.
  bool json = false;
  /// The plugins that the caller loads into the component registries.
  std::vector<std::filesystem::path> plugins;
  /// Run the code that a scenario or recording names, without asking (--trust).
  bool trust = false;
  /// Without `trust`: ask the user before running such code. If both are false,
  /// a recording's code is refused, but that of a scenario file runs.
  bool asks_before_code = false;

  /// Returns `threads`, or the number of cores by default.
  size_t thread_count() const {
    return threads > 0 ? threads : available_cores();
  }
};

} // namespace caps
