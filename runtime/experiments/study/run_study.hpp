#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

struct study_options : common_options {
  /// The study file; see `load_study`.
  std::filesystem::path file;
  /// Scenario overrides (key=value).
  std::vector<std::string> settings;
  /// Output directory; empty for runs/<study>.
  std::filesystem::path out;
  /// Substrings of the names of the cells to run; empty for all.
  std::vector<std::string> only;
  /// Number of the study's seeds to use; 0 for all.
  int64_t seeds = 0;
  /// Number of concurrent runs.
  size_t jobs = 1;
};

/// Executes the runs of a study that are missing from its output directory,
/// then writes and prints its tables.
/// @returns the exit code of a run that failed, if any. Divergence is a result:
///   it yields `exit_code::diverged` only if no selected run completed
/// @throws input_error before any run if the study or a scenario is invalid
exit_code run_study(const study_options& options, const components& known);

} // namespace caps
