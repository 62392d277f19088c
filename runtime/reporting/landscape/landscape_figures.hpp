#pragma once

#include "runtime/reporting/landscape/landscape.hpp"
#include "runtime/reporting/report/figure_style.hpp"

#include <string>

namespace caps {

/// Renders a loss landscape and its trajectories as an SVG contour plot.
/// @throws input_error if gnuplot is not installed
std::string contour_svg(const landscape_plan& plan, const loss_grid& grid,
                        figure_target use);

/// Renders a loss landscape and its trajectories as an SVG 3-D surface plot.
/// @throws input_error if gnuplot is not installed
std::string surface_svg(const landscape_plan& plan, const loss_grid& grid,
                        figure_target use);

/// Returns the label of axis `which` (0 or 1).
std::string axis_text(const landscape_plan& plan, size_t which);

} // namespace caps
