#pragma once

#include "models/tensor/threads.hpp"

#include <cstddef>
#include <filesystem>
#include <vector>

namespace caps {

/// Options shared by the top-level operations, such as `run_scenario`,
/// `run_study` and `export_report`.
struct common_options {
  /// Compute threads; 0 for one per core.
  size_t threads = 0;
  /// Print only errors.
  bool quiet = false;
  /// Print the result as JSON instead of text.
  bool json = false;
  /// The plugins that the caller loads into the component registries.
  std::vector<std::filesystem::path> plugins;
  /// Load the plugins named in a recording without asking.
  bool trust = false;

  /// Returns `threads`, or the number of cores by default.
  size_t thread_count() const {
    return threads > 0 ? threads : available_cores();
  }
};

} // namespace caps
