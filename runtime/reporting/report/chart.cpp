#include "runtime/reporting/report/chart.hpp"

#include "messages/base/options.hpp"
#include "runtime/reporting/report/gnuplot_figure.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>

namespace caps {

namespace {

/// A running minimum and maximum.
struct extent {
  double min = std::numeric_limits<double>::infinity();
  double max = -std::numeric_limits<double>::infinity();

  void add(double x) {
    min = std::min(min, x);
    max = std::max(max, x);
  }
};

/// Lines with at most this many points get markers.
constexpr size_t dots_max = 30;

/// Longer series are downsampled by averaging.
constexpr size_t line_points_max = 800;

std::vector<chart_point>
downsample_points(const std::vector<chart_point>& all) {
  auto width = (all.size() + line_points_max - 1) / line_points_max;
  if (width <= 1)
    return all;
  std::vector<chart_point> result;
  for (size_t i = 0; i < all.size(); i += width) {
    auto end = std::min(all.size(), i + width);
    chart_point sum;
    for (auto k = i; k < end; ++k) {
      sum.x += all[k].x;
      sum.y += all[k].y;
    }
    auto n = static_cast<double>(end - i);
    result.push_back({sum.x / n, sum.y / n});
  }
  return result;
}

void plot_band(gnuplot_figure& figure, const chart_line& line) {
  std::string rows;
  for (const auto& r : line.range)
    if (std::isfinite(r.low) && std::isfinite(r.high))
      rows += fmt::format("{} {} {}\n", r.x, r.low, r.high);
  if (!rows.empty())
    figure.plot("{} using 1:2:3 with filledcurves linecolor rgb {}",
                figure.data(rows),
                figure.color({.css_class = "band f" + line.color_suffix(),
                              .compound = true}));
}

void plot_line(gnuplot_figure& figure, const chart_line& line) {
  if (line.points.empty())
    return;
  auto tooltip = fmt::format("{}{:.6g} at the end",
                             line.name.empty() ? "" : line.name + ": ",
                             line.points.back().y);
  auto style = figure.line_style(line, tooltip);
  auto points = downsample_points(line.points);
  if (std::ranges::none_of(points, &chart_point::finite))
    return;
  auto data = figure.data(data_rows(points));
  figure.plot("{} with {}", data, style);
  if (points.size() <= dots_max && line.weight != line_weight::thin)
    figure.plot(
      "{} with {}", data,
      figure.marker_style({"f" + line.color_suffix(), tooltip},
                          line.weight == line_weight::mean ? 3.2 : 2.4));
}

} // namespace

bool line_chart::empty() const {
  return std::ranges::none_of(lines, [](const chart_line& x) {
    return std::ranges::any_of(x.points, &chart_point::finite);
  });
}

std::string line_chart::svg(figure_target use) const {
  extent across, up;
  for (const auto& line : lines) {
    for (const auto& p : line.points)
      if (p.finite()) {
        across.add(p.x);
        up.add(p.y);
      }
    for (const auto& r : line.range)
      for (auto y : {r.low, r.high})
        if (std::isfinite(y))
          up.add(y);
  }
  if (empty()) {
    across.add(0);
    up.add(0);
  }
  // Start the axis at zero if the data comes close to it.
  auto from_zero = y_scale != axis_scale::logarithmic && up.min > 0
                   && (up.min < 0.35 * up.max || y_scale == axis_scale::bytes);
  if (from_zero)
    up.min = 0;
  gnuplot_figure figure{title};
  figure.axis('x', {across.min, across.max, x_scale, 7}, x_label);
  figure.axis('y', {up.min, up.max, y_scale, 5}, y_label);
  for (const auto& line : lines)
    plot_band(figure, line);
  for (const auto& line : lines)
    plot_line(figure, line);
  return figure.svg(use);
}

std::string bar_chart::svg(figure_target use) const {
  gnuplot_figure figure{title};
  double highest = 0;
  std::string rows;
  std::vector<axis_tick> names;
  // Skip labels, which may be wider than their bars.
  auto every = (bars.size() + 19) / 20;
  for (size_t i = 0; i < bars.size(); ++i) {
    const auto& [name, value] = bars[i];
    if (i % every == 0)
      names.push_back({static_cast<double>(i), name});
    if (!std::isfinite(value))
      continue;
    highest = std::max(highest, value);
    rows += fmt::format("{} {} {}\n", i, value,
                        figure.color({"f0", name + ": " + to_text(value)}));
  }
  auto count = std::max(1., static_cast<double>(bars.size()));
  figure.axis('x', {-0.5, count - 0.5, axis_scale::whole, 5}, x_label);
  figure.ticks('x', names);
  figure.axis('y', {0, highest, y_scale, 5}, y_label);
  if (!rows.empty())
    figure.plot("{} using 1:2:(0.8):3 with boxes linecolor rgb variable",
                figure.data(rows));
  return figure.svg(use);
}

} // namespace caps
