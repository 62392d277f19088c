#pragma once

#include "runtime/reporting/report/chart.hpp"
#include "runtime/reporting/report/chart_axis.hpp"

#include <string>
#include <utility>
#include <vector>

namespace caps {

/// The rectangle inside a figure's axes, in pixels.
struct plot_box {
  double left = 62;
  double right = 614;
  double top = 46;
  double bottom = 290;
  /// Right margin.
  double margin = 26;

  double figure_width() const { return right + margin; }
};

/// Maps data to pixel coordinates and renders a chart's axes, lines and legend
/// as SVG.
class plot_area {
public:
  plot_area(chart_axis x, chart_axis y, const plot_box& box = {})
    : x_(std::move(x)), y_(std::move(y)), box_(box) {}

  double x(double value) const {
    return box_.left + x_.place(value) * (box_.right - box_.left);
  }

  double y(double value) const {
    return box_.bottom - y_.place(value) * (box_.bottom - box_.top);
  }

  /// Returns the pixel coordinates of a point as "x,y".
  std::string at(const chart_point& p) const;

  /// Renders the title and the y-axis.
  std::string frame(const std::string& title, const std::string& label) const;

  /// Renders the x-axis with its ticks.
  std::string x_axis(const std::string& label) const;

  /// Renders the x-axis label.
  std::string caption(const std::string& label) const;

  /// Renders a line, with markers if it has few points. `range` renders its
  /// band.
  std::string line(const chart_line& x) const;
  std::string range(const chart_line& x) const;

  /// Renders a wrapping legend below the plot and, unless it is empty, sets
  /// `bottom` to its lower edge.
  std::string legend(const std::vector<chart_line>& lines,
                     double& bottom) const;

  const plot_box& box() const noexcept { return box_; }

private:
  chart_axis x_;
  chart_axis y_;
  plot_box box_;
};

/// Whether both coordinates are finite.
bool drawable(const chart_point& p);

/// Returns the SVG style attributes of a line.
std::string line_attributes(const chart_line& x);

} // namespace caps
