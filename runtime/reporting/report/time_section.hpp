#pragma once

#include "runtime/reporting/report/figure_style.hpp"
#include "runtime/reporting/report/report_table.hpp"
#include "runtime/reporting/timing/time_breakdown.hpp"

#include <string>

namespace caps {

/// Renders the overview of a time breakdown as an SVG chart of stacked bars.
/// @pre `x.nodes` is not empty
/// @throws input_error if gnuplot is not installed
std::string time_figure(const time_breakdown& x, figure_target use);

/// Return one row per node, and one per limited link.
report_table time_table(const time_breakdown& x);
report_table link_table_of(const time_breakdown& x);

/// Renders findings, chart and tables as HTML; empty without a recording.
std::string time_section(const time_breakdown& x);

} // namespace caps
