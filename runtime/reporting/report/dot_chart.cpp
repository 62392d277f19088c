#include "runtime/reporting/report/dot_chart.hpp"

#include "runtime/reporting/report/gnuplot_figure.hpp"
#include "runtime/reporting/report/markup.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>

namespace caps {

namespace {

constexpr double dot_radius = 3.2;
constexpr double dot_row_height = 21;

/// Offset between the dots of a row, in rows, so that equal values stay
/// visible.
constexpr double dot_offset = 0.115;

/// The position of missing results, as a fraction of the axis length.
constexpr double missing_position = 1.14;

std::string dot_text(const chart_dot& x, const std::string& missing) {
  auto result
    = std::isfinite(x.value) ? fmt::format("{:.4g}", x.value) : missing;
  if (x.spread > 0)
    result += fmt::format(" ± {:.2g}", x.spread);
  if (x.other)
    result += fmt::format(" ({:.4g})", *x.other);
  return result;
}

void plot_dot(gnuplot_figure& figure, const chart_axis& axis,
              const chart_dot& dot, size_t row, size_t column,
              const dot_chart& chart) {
  auto y = static_cast<double>(row)
           + dot_offset
               * (static_cast<double>(column)
                  - static_cast<double>(chart.columns.size() - 1) / 2);
  auto tooltip
    = fmt::format("{}, {}: {}", chart.rows[row].name, chart.columns[column],
                  dot_text(dot, chart.without));
  auto suffix = std::to_string(column);
  auto mark = [&](double x, const std::string& css) {
    figure.command("set label '' at {:.17e}, {} front {}",
                   std::isfinite(x) ? x : axis.value_at(missing_position), y,
                   figure.marker_style({css + suffix, tooltip}, dot_radius));
  };
  if (dot.other)
    mark(*dot.other, "hollow s");
  mark(dot.value, "f");
  // Clamp the error bar: a logarithmic axis has no non-positive values.
  if (std::isfinite(dot.value) && dot.spread > 0)
    figure.plot("{} with lines linecolor rgb {}",
                figure.data(data_rows(
                  {{std::max(dot.value - dot.spread, axis.value_at(0)), y},
                   {dot.value + dot.spread, y}})),
                figure.color({"line thin s" + suffix, tooltip}));
}

} // namespace

bool dot_chart::empty() const {
  return std::ranges::none_of(rows, [](const row& x) {
    return std::ranges::any_of(
      x.dots, [](const auto& dot) { return dot && std::isfinite(dot->value); });
  });
}

std::string dot_chart::svg(figure_target use) const {
  auto min = std::numeric_limits<double>::infinity();
  auto max = -min;
  auto has_missing = false;
  auto add = [&](double x) {
    if (!std::isfinite(x)) {
      has_missing = true;
      return;
    }
    min = std::min(min, x);
    max = std::max(max, x);
  };
  for (const auto& x : rows)
    for (const auto& dot : x.dots)
      if (dot) {
        add(dot->value);
        add(dot->other.value_or(dot->value));
      }
  if (empty())
    add(0);
  auto count = std::max(1., static_cast<double>(rows.size()));
  figure_layout layout{
    .width = 430, .height = dot_row_height * count, .left = 80, .top = 40};
  if (has_missing)
    layout.right
      += (missing_position - 1) * layout.width + text_width(without) / 2;
  std::vector<axis_tick> names;
  for (const auto& x : rows) {
    names.push_back({static_cast<double>(names.size()), shortened(x.name, 40)});
    layout.left = std::max(layout.left, text_width(names.back().text) + 24);
  }
  gnuplot_figure figure{title, layout};
  chart_axis axis{min, max, scale, 6};
  figure.command("unset border; set grid xtics; set xtics scale 0");
  figure.axis('x', axis, label);
  figure.command("set yrange [{}:-0.5]", count - 0.5);
  figure.ticks('y', names);
  if (has_missing)
    figure.command("set label {} at graph {}, 0 center offset 0, -1",
                   figure.text(without), missing_position);
  for (size_t i = 0; i < rows.size(); ++i)
    for (size_t k = 0; k < rows[i].dots.size(); ++k)
      if (const auto& dot = rows[i].dots[k])
        plot_dot(figure, axis, *dot, i, k, *this);
  if (columns.size() > 1)
    for (size_t k = 0; k < columns.size(); ++k)
      figure.legend(columns[k],
                    figure.marker_style({fmt::format("f{}", k)}, dot_radius));
  return figure.svg(use);
}

} // namespace caps
