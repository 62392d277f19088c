#pragma once

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>
#include <string>

// Computes the contents of a report, which the Python package renders. The
// result is `metrics_json` with the further field "analysis": the parts that
// need the recorded events, the model or the dataset. A part whose inputs are
// unavailable is omitted with a remark. See report/data.py for the fields.

namespace caps {

struct report_data_options : common_options {
  /// A run directory or a recording.
  std::filesystem::path run;
  /// Omit the analysis, and with it all loading of data and code.
  bool metrics_only = false;
  /// Models to compute classification metrics for: "all", "mean" or "none";
  /// empty to choose by node count.
  std::string classify;
};

/// Prints the contents of a run's report as JSON.
/// @throws data_error if the path is not a run or the run is corrupt
exit_code print_report_data(const report_data_options& options,
                            const components& registry);

/// Returns the contents of the report on a run whose plan is already loaded.
/// Throws like `print_report_data`.
json_object report_data(const report_data_options& options,
                        const run_plan& plan, setup_phase& progress);

} // namespace caps
