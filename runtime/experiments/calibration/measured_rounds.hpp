#pragma once

#include "runtime/engine/planning/plan.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// A row of a table of measured times.
struct measured_round {
  /// Describes the run that was measured.
  run_plan plan;
  /// From one synchronization to the next, with the computation.
  double seconds = 0;
  int64_t line = 0;
};

/// Reads a CSV file with the columns `scenario`, a path relative to the file,
/// and `round_time`. Any other column is a key, which a row overrides unless
/// its cell is empty.
/// @param settings further overrides for all rows
/// @throws input_error with file and line
std::vector<measured_round>
read_measured_rounds(const std::filesystem::path& file,
                     const std::vector<std::string>& settings,
                     const components& registry);

} // namespace caps
