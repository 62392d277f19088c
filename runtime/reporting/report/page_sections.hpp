#pragma once

#include "runtime/reporting/report/run_report.hpp"

#include <string>
#include <vector>

namespace caps {

// Renders the sections of a run report as HTML fragments. All text from the run
// is escaped.

/// Summarizes a run in one line: "dsgd, lenet5 on fashion_mnist, 3 nodes
/// (ring)".
std::string subtitle_of(const finished_run& run);

/// Renders warnings about an incomplete run or report; may be empty.
std::string warnings_of(const run_report& x);

/// Renders the key metrics as tiles.
std::string headline_metrics(const finished_run& run);

/// Arranges SVG elements in a grid.
std::string figure_grid(const std::vector<std::string>& figures);

/// Renders charts in a grid.
std::string chart_grid(const std::vector<line_chart>& charts,
                       const std::optional<bar_chart>& bars = std::nullopt);

/// Renders a table with its title, collapsed if it is long.
std::string titled_table(const report_table& x);

std::string graph_section(const run_graph& x);

/// Empty if nothing was classified.
std::string classification_section(const run_report& x);

/// Renders the membership views; empty if membership was static.
std::string views_section(const finished_run& run);

std::string scenario_section(const finished_run& run);

/// Renders the versions and the commands that reproduce the run.
std::string reproduction_section(const finished_run& run);

} // namespace caps
