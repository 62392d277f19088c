#pragma once

#include "runtime/reporting/report/chart.hpp"
#include "runtime/reporting/report/classification_report.hpp"
#include "runtime/reporting/report/finished_run.hpp"
#include "runtime/reporting/report/report_table.hpp"
#include "runtime/reporting/report/run_graph.hpp"
#include "runtime/reporting/timing/time_breakdown.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// The contents of one run's report, before rendering.
struct run_report {
  finished_run run;
  std::vector<line_chart> curves;
  std::optional<bar_chart> staleness;
  /// The raw counts behind `staleness`.
  std::map<int64_t, int64_t> staleness_counts;
  run_graph graph;
  /// The averaged model comes first.
  std::vector<classified_model> classified;
  /// One-line explanations of missing sections.
  std::vector<std::string> remarks;
  /// Empty without a recording.
  time_breakdown times{};
};

/// A standalone SVG figure.
struct figure_file {
  /// File name without the extension.
  std::string name;
  std::string svg;
};

/// Return all figures or tables for export. For several runs, the comparisons
/// come first, and each run's own files are prefixed with its number.
std::vector<figure_file> report_figures(const std::vector<run_report>& all);
std::vector<report_table> tables_of(const std::vector<run_report>& all);

/// Returns the charts that overlay several runs; empty for a single run.
std::vector<line_chart> overlays_of(const std::vector<run_report>& all);

/// Extracts the run from each report.
std::vector<finished_run> runs_of(const std::vector<run_report>& all);

} // namespace caps
