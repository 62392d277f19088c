#include "runtime/reporting/landscape/landscape_figures.hpp"

#include "runtime/reporting/landscape/contours.hpp"
#include "runtime/reporting/report/gnuplot_figure.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// Longer trajectories are drawn without markers.
constexpr size_t trajectory_markers_max = 60;

/// With more cells per side, the outlines of a surface would cover it.
constexpr int64_t surface_cells_max = 75;

chart_line trajectory_line(const landscape_plan& plan, size_t index) {
  chart_line result;
  result.name = plan.trajectories[index].name;
  // The first palette color is used for the contours.
  result.color = (index + 1) % palette_size;
  for (const auto& x : plan.trajectories[index].points)
    result.points.push_back({x.a, x.b});
  return result;
}

void plot_trajectory(gnuplot_figure& figure, const chart_line& line,
                     const std::string& rows) {
  auto data = figure.data(rows);
  figure.plot("{} with lines linecolor rgb {}", data, figure.color({"edging"}));
  figure.plot("{} with {}", data, figure.line_style(line, line.name));
}

void plot_contours(gnuplot_figure& figure, const loss_grid& grid,
                   const contour_levels& scale) {
  // The secondary axes count grid points.
  figure.command("set x2range [-1e-4:{} + 1e-4]", grid.alpha.points - 1);
  figure.command("set y2range [-1e-4:{} + 1e-4]", grid.beta.points - 1);
  size_t band = 0;
  for (const auto& outlines : trace_contours(grid, scale)) {
    auto css = fmt::format("level h{}", scale.shade(band++));
    figure.plot(
      "{} using 1:2 axes x2y2 with filledcurves closed linecolor rgb {}",
      figure.data(outlines),
      figure.color({.css_class = css, .compound = true}));
  }
}

void add_color_bar(gnuplot_figure& figure, const contour_levels& scale) {
  figure.command("set label {} at graph 1.05, 1.03",
                 figure.text("loss", "quiet"));
  figure.command("step = 1.0 / {}", scale.levels().size() + 1);
  for (size_t band = 0; band <= scale.levels().size(); ++band) {
    figure.command(
      "set object rectangle from graph 1.05, {} * step to graph 1.085, {} * "
      "step noclip fillstyle solid noborder fillcolor rgb {}",
      band, band + 1,
      figure.color({fmt::format("h{} mesh", scale.shade(band))}));
    if (band > 0)
      figure.command(
        "set label {} at graph 1.1, {} * step",
        figure.text(fmt::format("{:.4g}", scale.levels()[band - 1])), band);
  }
}

/// Interpolates the normalized loss bilinearly; NaN outside the grid.
double surface_height(const loss_grid& grid, const contour_levels& scale,
                      const chart_point& p) {
  auto u = (p.x - grid.alpha.min) / (grid.alpha.max - grid.alpha.min);
  auto v = (p.y - grid.beta.min) / (grid.beta.max - grid.beta.min);
  if (!(u >= 0 && u <= 1 && v >= 0 && v <= 1))
    return std::nan("");
  u *= static_cast<double>(grid.alpha.points - 1);
  v *= static_cast<double>(grid.beta.points - 1);
  auto column = std::min(static_cast<int64_t>(u), grid.alpha.points - 2);
  auto row = std::min(static_cast<int64_t>(v), grid.beta.points - 2);
  auto along = [&](int64_t k) {
    return std::lerp(scale.place(grid.at(column, k).loss),
                     scale.place(grid.at(column + 1, k).loss),
                     u - static_cast<double>(column));
  };
  return std::lerp(along(row), along(row + 1), v - static_cast<double>(row));
}

void plot_surface(gnuplot_figure& figure, const loss_grid& grid,
                  const contour_levels& scale) {
  // A discrete palette with one color per shade.
  std::vector<std::string> palette;
  for (size_t i = 0; i < shade_count; ++i)
    palette.push_back(fmt::format("{0} '#{2:06x}', {1} '#{2:06x}'", i, i + 1,
                                  figure.color({fmt::format("h{} mesh", i)})));
  figure.command("set palette defined ({}); set cbrange [-0.5:{} - 0.5]",
                 fmt::join(palette, ", "), shade_count);
  auto columns = std::min(grid.alpha.points - 1, surface_cells_max);
  auto rows = std::min(grid.beta.points - 1, surface_cells_max);
  std::string data;
  for (int64_t k = 0; k <= rows; ++k) {
    for (int64_t i = 0; i <= columns; ++i) {
      auto column = i * (grid.alpha.points - 1) / columns;
      auto row = k * (grid.beta.points - 1) / rows;
      auto loss = grid.at(column, row).loss;
      data += fmt::format("{} {} {} {}\n", grid.alpha.at(column),
                          grid.beta.at(row), scale.place(loss),
                          scale.shade(scale.band(loss)));
    }
    data += '\n';
  }
  figure.plot("{} using 1:2:3:4 with pm3d", figure.data(data));
}

/// Returns the azimuth in degrees that puts the lowest corner in front, to
/// minimize occlusion.
int64_t surface_azimuth(const loss_grid& grid, const contour_levels& scale) {
  auto right = grid.alpha.points - 1;
  auto top = grid.beta.points - 1;
  std::array corners{grid.at(right, 0).loss, grid.at(right, top).loss,
                     grid.at(0, top).loss, grid.at(0, 0).loss};
  auto lowest = std::ranges::min_element(
    corners, {}, [&](double x) { return scale.place(x); });
  return 45 + 90 * (lowest - corners.begin());
}

} // namespace

std::string axis_text(const landscape_plan& plan, size_t which) {
  auto number = which == 0 ? "first" : "second";
  return plan.explained
           ? fmt::format("{} principal direction, {:.1f} % of the variance",
                         number, 100 * plan.explained->at(which))
           : fmt::format("{} random direction", number);
}

std::string contour_svg(const landscape_plan& plan, const loss_grid& grid,
                        figure_target use) {
  contour_levels scale{grid};
  gnuplot_figure figure{"Loss landscape: " + plan.title,
                        {.width = 460, .height = 460, .right = 110, .top = 52}};
  plot_contours(figure, grid, scale);
  add_color_bar(figure, scale);
  figure.command("set border 15; set ytics scale 0.7; unset grid");
  figure.axis('x', {grid.alpha.min, grid.alpha.max, axis_scale::exact, 7},
              "α: " + axis_text(plan, 0));
  figure.axis('y', {grid.beta.min, grid.beta.max, axis_scale::exact, 7},
              "β: " + axis_text(plan, 1));
  for (size_t i = 0; i < plan.trajectories.size(); ++i) {
    auto line = trajectory_line(plan, i);
    std::erase_if(line.points, [](const auto& p) { return !p.finite(); });
    if (line.points.empty())
      continue;
    plot_trajectory(figure, line, data_rows(line.points));
    auto mark = [&](const std::vector<chart_point>& points, const char* css,
                    double radius) {
      figure.plot(
        "{} with {}", figure.data(data_rows(points)),
        figure.marker_style({css + line.color_suffix(), line.name}, radius));
    };
    if (line.points.size() <= trajectory_markers_max)
      mark(line.points, "f", 2.2);
    mark({line.points.front()}, "hollow s", 4.5);
    mark({line.points.back()}, "f", 5);
  }
  return figure.svg(use);
}

std::string surface_svg(const landscape_plan& plan, const loss_grid& grid,
                        figure_target use) {
  contour_levels scale{grid};
  // The rotated plot extends into the margins.
  gnuplot_figure figure{"Loss landscape: " + plan.title,
                        {.width = 360,
                         .height = 270,
                         .left = 150,
                         .right = 140,
                         .top = 155,
                         .bottom = 125}};
  auto azimuth = surface_azimuth(grid, scale);
  figure.command("set view 42, {}; set xyplane 0; set border 31 back", azimuth);
  // Separate the tick labels that meet at the front corner.
  auto shift = azimuth % 180 == 45 ? -1 : 1;
  figure.command("set xtics offset {}, -0.3; set ytics offset {}, -0.3", shift,
                 -shift);
  figure.command(
    "set zrange [-1e-6:1 + 1e-6]; set grid xtics back; set ytics scale 0.7");
  figure.axis('x', {grid.alpha.min, grid.alpha.max, axis_scale::exact, 5}, "α");
  figure.axis(
    'y', {grid.beta.min, grid.beta.max, axis_scale::exact, 5},
    fmt::format("α: {}; β: {}", axis_text(plan, 0), axis_text(plan, 1)));
  figure.command("set ylabel {}; set zlabel {} offset -1.5",
                 figure.text("β", "quiet"), figure.text("loss", "quiet"));
  std::vector<axis_tick> ticks;
  for (auto level : scale.levels())
    if (ticks.empty() || scale.place(level) - ticks.back().value > 0.08)
      ticks.push_back({scale.place(level), fmt::format("{:.4g}", level)});
  figure.ticks('z', ticks);
  plot_surface(figure, grid, scale);
  for (size_t i = 0; i < plan.trajectories.size(); ++i) {
    auto line = trajectory_line(plan, i);
    std::string rows;
    for (const auto& p : line.points)
      if (auto z = surface_height(grid, scale, p); std::isfinite(z))
        rows += fmt::format("{} {} {}\n", p.x, p.y, z);
    if (!rows.empty())
      plot_trajectory(figure, line, rows);
  }
  return figure.svg(use, "splot");
}

} // namespace caps
