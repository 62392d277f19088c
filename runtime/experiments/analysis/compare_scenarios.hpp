#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// The options of `caps_runtime compare`.
struct compare_options : common_options {
  std::vector<std::filesystem::path> scenarios;
  /// Scenario overrides (key=value).
  std::vector<std::string> settings;
  /// Keys with several values (key=a,b); each combination is a row.
  std::vector<std::string> varied;
  /// Whether to draw utilization against the last varied key, a bandwidth.
  bool figure = false;
  /// Runs per scenario, with consecutive seeds starting at the scenario's.
  int64_t seeds = 1;
  /// Output directory; empty for a new one in runs/.
  std::filesystem::path out;
  /// Overwrite earlier results.
  bool force = false;
};

/// Runs scenario files and prints their metrics side by side, as mean and
/// standard deviation over the seeds.
/// @returns the exit code of a run that failed or diverged, if any
/// @throws input_error before any run if a scenario is invalid
exit_code compare_scenarios(const compare_options& options,
                            const components& registry);

} // namespace caps
