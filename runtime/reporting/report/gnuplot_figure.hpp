#pragma once

#include "runtime/reporting/report/chart.hpp"

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace caps {

/// The size of a plot area and its margins in pixels, without the legend.
struct figure_layout {
  double width = 552;
  double height = 244;
  double left = 62;
  double right = 26;
  double top = 46;
  double bottom = 48;
};

/// Builds a gnuplot script and renders it as SVG for use in an HTML page.
///
/// The script holds only numbers and placeholders, so names cannot inject
/// commands. In the output, placeholder strings become escaped text, and
/// placeholder colors become classes of `figure_css`, which has a dark mode.
class gnuplot_figure {
public:
  /// The replacement for a placeholder.
  struct annotation {
    std::string css_class;
    /// The content of a label, or the tooltip of a shape.
    std::string text{};
    /// Joins consecutive polygons into one shape, which can have holes.
    bool compound = false;
  };

  explicit gnuplot_figure(std::string title, const figure_layout& layout = {});

  /// Appends a command. Pass all strings for display through `text`.
  template <class... Ts>
  void command(fmt::format_string<Ts...> format, Ts&&... arguments) {
    script_ += fmt::format(format, std::forward<Ts>(arguments)...) + '\n';
  }

  /// Appends an element to the final plot command.
  template <class... Ts>
  void plot(fmt::format_string<Ts...> format, Ts&&... arguments) {
    plots_ += ", " + fmt::format(format, std::forward<Ts>(arguments)...);
  }

  /// Returns a quoted placeholder string for untrusted text.
  std::string text(std::string content, std::string css_class = "label");

  /// Returns a placeholder color, for use after `linecolor rgb`.
  size_t color(annotation style);

  /// Defines a data block from newline-terminated rows and returns its name.
  std::string data(std::string_view rows);

  /// Sets the range, ticks and label of the axis 'x' or 'y'.
  void axis(char name, const chart_axis& scale, const std::string& label);

  /// Sets the ticks of the axis 'x', 'y' or 'z'.
  void ticks(char name, const std::vector<axis_tick>& values);

  /// Adds a line of text below the title.
  void subtitle(const std::string& content);

  /// Adds a legend entry, unless `name` is empty or already listed.
  /// @param style a gnuplot style, as after `with`
  void legend(const std::string& name, std::string_view style);

  /// Returns the gnuplot style of a line, and adds it to the legend.
  std::string line_style(const chart_line& line, const std::string& tooltip);

  /// Returns the gnuplot style of round markers; `radius` is in pixels.
  std::string marker_style(annotation style, double radius);

  /// Runs gnuplot and returns an SVG element without scripts or IDs.
  /// @param verb "plot", or "splot" for three dimensions
  /// @throws input_error if gnuplot is not installed
  std::string svg(figure_target target, std::string_view verb = "plot") const;

private:
  std::string title_;
  figure_layout layout_;
  std::string script_;
  std::string plots_;
  std::vector<std::string> legend_;
  /// Indexed by placeholder. Color 0 is black, which gnuplot uses for axes.
  std::vector<annotation> annotations_{{"frame"}};
  size_t data_blocks_ = 0;
};

/// Formats points as data rows. Non-finite points become gaps.
std::string data_rows(const std::vector<chart_point>& points);

} // namespace caps
