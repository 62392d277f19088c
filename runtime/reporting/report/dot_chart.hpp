#pragma once

#include "runtime/reporting/report/chart_axis.hpp"
#include "runtime/reporting/report/figure_style.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// A data point of a dot chart.
struct chart_dot {
  /// Infinite for a missing result, which is drawn beside the axis.
  double value = 0;
  /// Half-width of the error bar.
  double spread = 0;
  /// Reference value, drawn as a hollow dot.
  std::optional<double> other{};
};

/// A dot plot of a table: one line per row and one dot per column, on a shared
/// axis.
struct dot_chart {
  struct row {
    std::string name;
    /// One entry per column; `nullopt` if there is no data.
    std::vector<std::optional<chart_dot>> dots;
  };

  /// File stem for export: lowercase, without spaces.
  std::string file;
  std::string title;
  std::string label;
  axis_scale scale = axis_scale::logarithmic;
  /// Label for infinite values, such as "never".
  std::string without;
  /// At most `palette_size` names.
  std::vector<std::string> columns;
  std::vector<row> rows;

  /// Whether there is no finite dot.
  bool empty() const;

  /// Renders the chart as an SVG element.
  /// @throws input_error if gnuplot is not installed
  std::string svg(figure_target use) const;
};

} // namespace caps
