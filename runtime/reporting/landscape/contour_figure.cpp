#include "runtime/reporting/landscape/landscape_figures.hpp"

#include "runtime/reporting/landscape/contours.hpp"
#include "runtime/reporting/report/markup.hpp"
#include "runtime/reporting/report/plot_area.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

/// A square plot area with a margin for the color bar.
constexpr plot_box contour_box{62, 522, 52, 512, 110};

constexpr double scale_left = 546;
constexpr double scale_width = 16;
constexpr double band_height = 26;

/// Longer trajectories are drawn without markers.
constexpr size_t dots_max = 60;

std::string draw_contours(const loss_grid& grid, const contour_levels& scale,
                          const plot_area& area) {
  auto place = [&](double column, double row) {
    auto along = [](const grid_axis& x, double i) {
      return x.min + (x.max - x.min) * i / static_cast<double>(x.points - 1);
    };
    return chart_point{area.x(along(grid.alpha, column)),
                       area.y(along(grid.beta, row))};
  };
  const auto& box = area.box();
  auto result = fmt::format(
    "<rect class=\"h0\" x=\"{}\" y=\"{}\" width=\"{}\" height=\"{}\"/>\n",
    coordinate(box.left), coordinate(box.top), coordinate(box.right - box.left),
    coordinate(box.bottom - box.top));
  const auto& levels = scale.levels();
  for (size_t i = 0; i < levels.size(); ++i)
    result
      += fmt::format("<path class=\"h{}\" d=\"{}\"/>\n", scale.shade(i + 1),
                     filled_contour_path(grid, scale, levels[i], place));
  for (auto level : levels)
    result += fmt::format("<path class=\"level\" d=\"{}\"/>\n",
                          contour_line_path(grid, scale, level, place));
  return result;
}

/// Draws the color bar from the bottom up.
std::string draw_color_bar(const contour_levels& scale, const plot_area& area) {
  std::string result
    = svg_text(scale_left, area.box().top - 10, "loss", "start", "quiet");
  auto bottom = area.box().bottom;
  for (size_t band = 0; band <= scale.levels().size(); ++band) {
    auto top = bottom - band_height;
    result
      += fmt::format("<rect class=\"h{} mesh\" x=\"{}\" y=\"{}\" width=\"{}\" "
                     "height=\"{}\"/>\n",
                     scale.shade(band), coordinate(scale_left), coordinate(top),
                     coordinate(scale_width), coordinate(band_height));
    if (band < scale.levels().size())
      result += svg_text(scale_left + scale_width + 6, top + 4,
                         fmt::format("{:.4g}", scale.levels()[band]), "start");
    bottom = top;
  }
  return result;
}

std::string draw_trajectory(const chart_line& line, const plot_area& area) {
  std::string path, dots;
  auto dot = [&](const chart_point& p, double radius, const std::string& kind) {
    return fmt::format("<circle {} cx=\"{}\" cy=\"{}\" r=\"{}\"/>", kind,
                       coordinate(area.x(p.x)), coordinate(area.y(p.y)),
                       radius);
  };
  auto fill = fmt::format("class=\"f{}\"", line.color);
  for (const auto& p : line.points) {
    path += (path.empty() ? "M" : "L") + area.at(p);
    if (line.points.size() <= dots_max)
      dots += dot(p, 2.2, fill);
  }
  dots += dot(line.points.front(), 4.5,
              fmt::format("class=\"hollow s{}\"", line.color));
  dots += dot(line.points.back(), 5, fill);
  return fmt::format("<g><title>{}</title><path class=\"edging\" d=\"{}\"/>"
                     "<path {} d=\"{}\"/>{}</g>\n",
                     escaped(line.name), path, line_attributes(line), path,
                     dots);
}

} // namespace

std::string axis_text(const landscape_plan& plan, size_t which) {
  auto number = which == 0 ? "first" : "second";
  return plan.explained
           ? fmt::format("{} principal direction, {:.1f} % of the variance",
                         number, 100 * plan.explained->at(which))
           : fmt::format("{} random direction", number);
}

chart_line line_of(const landscape_plan& plan, size_t way) {
  const auto& from = plan.trajectories[way];
  chart_line result;
  result.name = from.name;
  // The first palette color is used for the contours.
  result.color = (way + 1) % palette_size;
  for (const auto& x : from.points)
    result.points.push_back({x.a, x.b});
  return result;
}

std::string contour_svg(const landscape_plan& plan, const loss_grid& grid,
                        figure_target use) {
  contour_levels scale{grid};
  plot_area area{
    chart_axis{grid.alpha.min, grid.alpha.max, axis_scale::exact, 7},
    chart_axis{grid.beta.min, grid.beta.max, axis_scale::exact, 7},
    contour_box};
  std::vector<chart_line> lines;
  std::string ways;
  for (size_t i = 0; i < plan.trajectories.size(); ++i) {
    lines.push_back(line_of(plan, i));
    if (std::ranges::all_of(lines.back().points, drawable))
      ways += draw_trajectory(lines.back(), area);
  }
  auto title = fmt::format("Loss landscape: {}", plan.title);
  auto bottom = contour_box.bottom + 48;
  auto names = area.legend(lines, bottom);
  auto result = svg_begin(contour_box.figure_width(), bottom, title, use)
                + area.frame(title, "β: " + axis_text(plan, 1))
                + draw_contours(grid, scale, area)
                + draw_color_bar(scale, area);
  // Clip the trajectories, which may extend beyond an explicit range.
  const auto& box = contour_box;
  return result
         + fmt::format("<svg x=\"{0}\" y=\"{1}\" width=\"{2}\" height=\"{3}\" "
                       "viewBox=\"{0} {1} {2} {3}\">{4}</svg>\n",
                       coordinate(box.left), coordinate(box.top),
                       coordinate(box.right - box.left),
                       coordinate(box.bottom - box.top), ways)
         + area.x_axis("α: " + axis_text(plan, 0)) + names
         + std::string{svg_end};
}

} // namespace caps
