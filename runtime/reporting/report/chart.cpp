#include "runtime/reporting/report/chart.hpp"

#include "models/base/options.hpp"
#include "runtime/reporting/report/markup.hpp"
#include "runtime/reporting/report/plot_area.hpp"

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

} // namespace

bool line_chart::empty() const {
  return std::ranges::none_of(lines, [](const chart_line& x) {
    return std::ranges::any_of(x.points, drawable);
  });
}

std::string line_chart::svg(figure_target use) const {
  extent across, up;
  for (const auto& line : lines) {
    for (const auto& p : line.points)
      if (drawable(p)) {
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
  plot_area area{chart_axis{across.min, across.max, x_scale, 7},
                 chart_axis{up.min, up.max, y_scale, 5}};
  auto bottom = area.box().bottom + 48;
  auto names = area.legend(lines, bottom);
  auto result = svg_begin(area.box().figure_width(), bottom, title, use)
                + area.frame(title, y_label);
  for (const auto& line : lines)
    result += area.range(line);
  for (const auto& line : lines)
    result += area.line(line);
  return result + area.x_axis(x_label) + names + std::string{svg_end};
}

std::string bar_chart::svg(figure_target use) const {
  extent up;
  up.add(0);
  for (const auto& bar : bars)
    up.add(bar.value);
  auto count = static_cast<double>(bars.size());
  plot_area area{
    chart_axis{-0.5, std::max(1., count) - 0.5, axis_scale::whole, 5},
    chart_axis{0, up.max, y_scale, 5}};
  const auto& box = area.box();
  auto result = svg_begin(box.figure_width(), box.bottom + 48, title, use)
                + area.frame(title, y_label);
  // Skip labels, which may be wider than their bars.
  auto every = std::max<size_t>(1, (bars.size() + 19) / 20);
  for (size_t i = 0; i < bars.size(); ++i) {
    auto at = static_cast<double>(i);
    auto left = area.x(at - 0.4);
    auto top = area.y(bars[i].value);
    result += fmt::format(
      "<g><title>{}: {}</title><rect class=\"f0\" x=\"{}\" y=\"{}\" "
      "width=\"{}\" height=\"{}\"/></g>\n",
      escaped(bars[i].name), to_text(bars[i].value), coordinate(left),
      coordinate(top), coordinate(area.x(at + 0.4) - left),
      coordinate(box.bottom - top));
    if (i % every == 0)
      result += svg_text(area.x(at), box.bottom + 19, bars[i].name);
  }
  return result
         + fmt::format("<path class=\"frame\" d=\"M{} {}H{}\"/>\n",
                       coordinate(box.left), coordinate(box.bottom),
                       coordinate(box.right))
         + area.caption(x_label) + std::string{svg_end};
}

} // namespace caps
