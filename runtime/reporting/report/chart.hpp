#pragma once

#include "runtime/reporting/report/chart_axis.hpp"
#include "runtime/reporting/report/figure_style.hpp"

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace caps {

/// A data point of a line chart. Non-finite points are not drawn.
struct chart_point {
  double x = 0;
  double y = 0;

  bool finite() const { return std::isfinite(x) && std::isfinite(y); }
};

/// The minimum and maximum of several series at `x`.
struct chart_range {
  double x = 0;
  double low = 0;
  double high = 0;
};

/// The visual emphasis of a line.
enum class line_weight : uint8_t {
  /// One of many lines that are not labeled individually.
  thin,
  plain,
  /// The mean of the other lines.
  mean,
};

struct chart_line {
  /// Legend label, listed once per distinct name; empty for none.
  std::string name;
  /// Palette index, less than `palette_size`. Ignored if the line uses the text
  /// color.
  size_t color = 0;
  bool in_text_color = false;
  line_weight weight = line_weight::plain;
  std::vector<chart_point> points;
  /// Shaded band around the line; may be empty.
  std::vector<chart_range> range;

  /// The suffix of the CSS classes for stroke ("s") and fill ("f").
  std::string color_suffix() const {
    return in_text_color ? "m" : std::to_string(color);
  }
};

/// A line chart that renders to SVG.
struct line_chart {
  /// File stem for export: lowercase, without spaces.
  std::string file;
  std::string title;
  std::string x_label;
  std::string y_label;
  axis_scale x_scale = axis_scale::linear;
  axis_scale y_scale = axis_scale::linear;
  std::vector<chart_line> lines;

  /// Whether there is no drawable point.
  bool empty() const;

  /// Renders the chart as an SVG element.
  /// @throws input_error if gnuplot is not installed
  std::string svg(figure_target use) const;
};

/// A bar.
struct chart_bar {
  std::string name;
  double value = 0;
};

/// A bar chart whose value axis starts at 0.
struct bar_chart {
  std::string file;
  std::string title;
  std::string x_label;
  std::string y_label;
  axis_scale y_scale = axis_scale::linear;
  std::vector<chart_bar> bars;

  std::string svg(figure_target use) const;
};

} // namespace caps
