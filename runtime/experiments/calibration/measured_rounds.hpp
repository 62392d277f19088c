// Reads a table of measured round times, for `caps_runtime calibrate`.

#pragma once

#include "runtime/engine/planning/plan.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// A row of the CSV table from which `calibrate` fits host costs: a scenario,
/// and the time that one of its rounds took in reality.
struct measured_round {
  /// Describes the run that was measured.
  run_plan plan;
  /// The time from one synchronization to the next, including computation.
  double seconds = 0;
  /// The row's line in the file, for error messages.
  int64_t line = 0;
};

/// Reads a CSV file with the columns `scenario`, a path relative to the file,
/// and `round_time`. Any other column names a scenario key, such as
/// `nodes.count`. A cell that is not empty overrides that key for its row.
/// @param settings further overrides for all rows
/// @throws input_error with file and line
std::vector<measured_round>
read_measured_rounds(const std::filesystem::path& file,
                     const std::vector<std::string>& settings,
                     const components& registry);

} // namespace caps
