#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace caps {

struct report_export_options : common_options {
  /// Run directories or recordings; at least one.
  std::vector<std::filesystem::path> input_runs;
  /// HTML file; empty for report.html, in the run directory for a single run.
  std::filesystem::path out;
  /// Overwrite earlier results.
  bool force = false;
  /// Directories for figures, tables and TensorBoard event files; empty to
  /// skip.
  std::filesystem::path charts;
  std::filesystem::path tables;
  std::filesystem::path tensorboard;
  /// Also write the figures as PNG.
  bool png = false;
  /// Models to compute classification metrics for: "all", "mean" or "none";
  /// empty to choose by node count.
  std::string classify;
};

/// Writes an HTML report on runs and optionally exports its figures and tables.
/// @throws input_error if an output exists and `force` is not set
exit_code export_report(const report_export_options& options,
                        const components& known);

} // namespace caps
