#include "runtime/reporting/landscape/contours.hpp"
#include "runtime/reporting/landscape/landscape_figures.hpp"
#include "runtime/reporting/report/markup.hpp"
#include "runtime/reporting/report/plot_area.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

constexpr double surface_width = 640;
constexpr double surface_height = 560;

/// Center, half-width and half-depth of the base plane, and the height of the
/// maximum loss, in pixels.
constexpr double ground_x = 330;
constexpr double ground_y = 358;
constexpr double ground_half_width = 250;
constexpr double ground_half_depth = 140;
constexpr double height_max = 155;

/// With more cells per side, their outlines would cover them.
constexpr int64_t cells_max = 75;

/// Offset of trajectories above the surface, in pixels.
constexpr double lift = 2;

/// Projects a surface over the unit square, viewed from above its lowest corner
/// to minimize occlusion.
class surface {
public:
  surface(const loss_grid& grid, const contour_levels& scale)
    : grid_(grid), scale_(scale), columns_(grid.alpha.points),
      rows_(grid.beta.points) {
    auto lowest = height(columns_ - 1, rows_ - 1);
    std::pair flipped{false, false};
    for (auto now : {std::pair{true, false}, std::pair{false, true},
                     std::pair{true, true}})
      if (auto x
          = height(now.first ? 0 : columns_ - 1, now.second ? 0 : rows_ - 1);
          x < lowest) {
        lowest = x;
        flipped = now;
      }
    flipped_ = flipped;
  }

  /// Projects (u, v, height), each in [0, 1], to pixels. The corner (1, 1) is
  /// in front.
  static chart_point at(double u, double v, double height) {
    return {ground_x + (u - v) * ground_half_width,
            ground_y + (u + v - 1) * ground_half_depth - height * height_max};
  }

  /// Returns the limits of an axis, from back to front.
  std::pair<double, double> ends(size_t which) const {
    const auto& axis = which == 0 ? grid_.alpha : grid_.beta;
    return (which == 0 ? flipped_.first : flipped_.second)
             ? std::pair{axis.max, axis.min}
             : std::pair{axis.min, axis.max};
  }

  std::string mesh() const {
    auto step = 1 + (std::max(columns_, rows_) - 2) / cells_max;
    std::string result;
    // Draw back to front (painter's algorithm).
    auto across = (columns_ - 2) / step + 1;
    auto along = (rows_ - 2) / step + 1;
    for (int64_t sum = 0; sum <= across + along - 2; ++sum)
      for (auto i = std::max<int64_t>(0, sum - along + 1);
           i <= std::min(sum, across - 1); ++i)
        result += cell(i * step, (sum - i) * step, step);
    return result;
  }

  /// Draws a trajectory at the height of the surface.
  std::string way(const chart_line& line) const {
    std::string path;
    for (const auto& p : line.points) {
      auto u = share(0, p.x);
      auto v = share(1, p.y);
      if (!(u >= 0 && u <= 1 && v >= 0 && v <= 1))
        continue;
      auto where = at(u, v, height_at(u, v));
      path += fmt::format("{}{},{}", path.empty() ? "M" : "L",
                          coordinate(where.x), coordinate(where.y - lift));
    }
    if (path.empty())
      return "";
    return fmt::format("<g><title>{}</title><path class=\"edging\" d=\"{}\"/>"
                       "<path {} d=\"{}\"/></g>\n",
                       escaped(line.name), path, line_attributes(line), path);
  }

private:
  double share(size_t which, double x) const {
    auto [first, last] = ends(which);
    return (x - first) / (last - first);
  }

  // Columns and rows are counted from the corner at the back.

  double loss(int64_t column, int64_t row) const {
    return grid_
      .at(flipped_.first ? columns_ - 1 - column : column,
          flipped_.second ? rows_ - 1 - row : row)
      .loss;
  }

  double height(int64_t column, int64_t row) const {
    return scale_.place(loss(column, row));
  }

  chart_point corner(int64_t column, int64_t row) const {
    return at(static_cast<double>(column) / static_cast<double>(columns_ - 1),
              static_cast<double>(row) / static_cast<double>(rows_ - 1),
              height(column, row));
  }

  std::string cell(int64_t column, int64_t row, int64_t step) const {
    auto right = std::min(column + step, columns_ - 1);
    auto front = std::min(row + step, rows_ - 1);
    std::string path;
    size_t bands = 0;
    for (auto [x, y] : {std::pair{column, row}, std::pair{right, row},
                        std::pair{right, front}, std::pair{column, front}}) {
      auto p = corner(x, y);
      path += fmt::format("{}{},{}", path.empty() ? "M" : "L", coordinate(p.x),
                          coordinate(p.y));
      bands += scale_.band(loss(x, y));
    }
    return fmt::format("<path class=\"h{} mesh\" d=\"{}Z\"/>\n",
                       scale_.shade((bands + 2) / 4), path);
  }

  /// Interpolates the height bilinearly.
  double height_at(double u, double v) const {
    auto x = u * static_cast<double>(columns_ - 1);
    auto y = v * static_cast<double>(rows_ - 1);
    auto column = std::min(static_cast<int64_t>(x), columns_ - 2);
    auto row = std::min(static_cast<int64_t>(y), rows_ - 2);
    auto dx = x - static_cast<double>(column);
    auto dy = y - static_cast<double>(row);
    auto along = [&](int64_t k) {
      return height(column, row + k) * (1 - dx)
             + height(column + 1, row + k) * dx;
    };
    return along(0) * (1 - dy) + along(1) * dy;
  }

  const loss_grid& grid_;
  const contour_levels& scale_;
  int64_t columns_;
  int64_t rows_;
  /// Whether alpha and beta increase toward the back.
  std::pair<bool, bool> flipped_{false, false};
};

/// Draws the two front axes with their limits, and the loss axis on the left.
std::string draw_axes(const landscape_plan& plan, const surface& view,
                      const contour_levels& scale) {
  auto left = surface::at(0, 1, 0);
  auto front = surface::at(1, 1, 0);
  auto right = surface::at(1, 0, 0);
  auto top = surface::at(0, 1, 1);
  auto result
    = fmt::format("<path class=\"frame\" d=\"M{},{}L{},{}L{},{}L{},{}\"/>\n",
                  coordinate(top.x), coordinate(top.y), coordinate(left.x),
                  coordinate(left.y), coordinate(front.x), coordinate(front.y),
                  coordinate(right.x), coordinate(right.y));
  auto number = [](double x) { return fmt::format("{:.3g}", x); };
  auto near = [&](double u, double v, double dx, const std::string& text,
                  const char* anchor, const char* kind) {
    auto p = surface::at(u, v, 0);
    result += svg_text(p.x + dx, p.y + 18, text, anchor, kind);
  };
  auto alpha = view.ends(0);
  auto beta = view.ends(1);
  near(0.06, 1, -6, number(alpha.first), "end", "label");
  near(0.94, 1, -10, number(alpha.second), "end", "label");
  near(0.5, 1, -14, "α", "end", "label");
  near(1, 0.06, 6, number(beta.first), "start", "label");
  near(1, 0.94, 10, number(beta.second), "start", "label");
  near(1, 0.5, 14, "β", "start", "label");
  double last = top.y - 100;
  std::string marks;
  auto levels = scale.levels();
  std::ranges::reverse(levels);
  for (auto level : levels) {
    auto y = left.y - scale.place(level) * height_max;
    marks += fmt::format("M{} {}h-5", coordinate(left.x), coordinate(y));
    if (y - last < 13)
      continue;
    last = y;
    result += svg_text(left.x - 8, y + 4, fmt::format("{:.4g}", level), "end");
  }
  result += fmt::format("<path class=\"frame\" d=\"{}\"/>\n", marks);
  result += svg_text(left.x - 30, top.y - 12, "loss", "start", "quiet");
  return result
         + svg_text(
           12, 42,
           fmt::format("α: {}; β: {}", axis_text(plan, 0), axis_text(plan, 1)),
           "start", "quiet");
}

} // namespace

std::string surface_svg(const landscape_plan& plan, const loss_grid& grid,
                        figure_target use) {
  contour_levels scale{grid};
  surface view{grid, scale};
  std::vector<chart_line> lines;
  std::string ways;
  for (size_t i = 0; i < plan.trajectories.size(); ++i) {
    lines.push_back(line_of(plan, i));
    ways += view.way(lines.back());
  }
  // Place the legend below the figure, as in other charts.
  plot_area names{chart_axis{0, 1, axis_scale::linear, 2},
                  chart_axis{0, 1, axis_scale::linear, 2},
                  {62, surface_width - 26, 0, surface_height - 56}};
  double bottom = surface_height - 16;
  auto legend = names.legend(lines, bottom);
  auto title = fmt::format("Loss landscape: {}", plan.title);
  return svg_begin(surface_width, bottom, title, use)
         + svg_text(12, 20, shortened(title, 74), "start", "title")
         + view.mesh() + ways + draw_axes(plan, view, scale) + legend
         + std::string{svg_end};
}

} // namespace caps
