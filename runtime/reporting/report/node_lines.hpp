#pragma once

#include "runtime/reporting/report/chart.hpp"
#include "runtime/reporting/report/finished_run.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

// Helpers for the report charts that plot one metric with a line per node and a
// line for their mean.

namespace caps {

/// Maximum number of nodes that get individual colors in a chart.
inline constexpr size_t named_nodes_max = palette_size;

/// Maximum number of nodes that get individual lines. Above it, only their
/// range is shown.
inline constexpr size_t drawn_nodes_max = 40;

/// One data series per node.
using node_points = std::map<node_id, std::vector<chart_point>>;

/// Adds a line for each node to a chart, unless there are too many.
void add_node_lines(const finished_run& run, const node_points& nodes,
                    line_chart& to);

/// Adds the mean over nodes on top of their lines, unless there is only one
/// node.
void add_mean_line(chart_line mean, size_t nodes, line_chart& to);

/// Returns the chart with an integer x-axis labeled in epochs or steps.
line_chart by_position(line_chart x, progress_unit unit);

} // namespace caps
