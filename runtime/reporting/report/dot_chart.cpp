#include "runtime/reporting/report/dot_chart.hpp"

#include "runtime/reporting/report/markup.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>

namespace caps {

namespace {

/// Lays out and renders a dot chart.
class dot_chart_renderer {
public:
  dot_chart_renderer(const dot_chart& x, double min, double max)
    : chart_(x), axis_(min, max, x.scale, 6) {
    for (const auto& row : x.rows)
      left_ = std::max(left_, text_width(name_of(row)) + 24);
    right_ = left_ + plot_width;
    bottom_ = top + row_height * static_cast<double>(x.rows.size());
    for (const auto& row : x.rows)
      for (const auto& dot : row.dots)
        has_missing_ = has_missing_ || (dot && !std::isfinite(dot->value));
    missing_x_ = right_ + 30 + text_width(x.without) / 2;
    width_ = has_missing_ ? missing_x_ + text_width(x.without) / 2 + margin
                          : right_ + margin;
  }

  std::string svg(figure_target use) const {
    std::string dots;
    for (size_t i = 0; i < chart_.rows.size(); ++i)
      dots += row(chart_.rows[i],
                  top + row_height * (static_cast<double>(i) + 0.5));
    auto end = bottom_ + 48;
    auto names = legend(end);
    return svg_begin(width_, end, chart_.title, use)
           + svg_text(12, 20, shortened(chart_.title, 74), "start", "title")
           + frame() + dots + names + std::string{svg_end};
  }

private:
  static constexpr double top = 40;
  static constexpr double row_height = 21;
  static constexpr double plot_width = 430;
  static constexpr double margin = 26;
  static constexpr double legend_row = 18;
  static constexpr double radius = 3.2;
  /// Vertical offset between the dots of a row, so that equal values stay
  /// visible.
  static constexpr double apart = 2.4;

  static std::string name_of(const dot_chart::row& x) {
    return shortened(x.name, 40);
  }

  double x(double value) const {
    return left_ + axis_.place(value) * (right_ - left_);
  }

  std::string frame() const {
    std::string grid, result;
    for (const auto& tick : axis_.ticks()) {
      auto at = x(tick.value);
      grid += fmt::format("M{} {}V{}", coordinate(at), coordinate(top),
                          coordinate(bottom_));
      result += svg_text(at, bottom_ + 17, tick.text);
    }
    result += svg_text((left_ + right_) / 2, bottom_ + 36,
                       axis_.labeled(chart_.label), "middle", "quiet");
    if (has_missing_)
      result += svg_text(missing_x_, bottom_ + 17, chart_.without);
    return fmt::format("<path class=\"grid\" d=\"{}\"/>\n", grid) + result;
  }

  std::string row(const dot_chart::row& what, double middle) const {
    auto result = svg_text(left_ - 12, middle + 4, name_of(what), "end")
                  + fmt::format("<path class=\"grid\" d=\"M{} {}H{}\"/>\n",
                                coordinate(left_), coordinate(middle),
                                coordinate(right_));
    auto count = static_cast<double>(what.dots.size());
    for (size_t i = 0; i < what.dots.size(); ++i) {
      if (!what.dots[i])
        continue;
      auto y = middle + apart * (static_cast<double>(i) - (count - 1) / 2);
      result += fmt::format("<g><title>{}, {}: {}</title>", escaped(what.name),
                            escaped(chart_.columns[i]),
                            escaped(text_of(*what.dots[i])))
                + dot(*what.dots[i], i, y) + "</g>\n";
    }
    return result;
  }

  std::string text_of(const chart_dot& x) const {
    auto result = std::isfinite(x.value) ? fmt::format("{:.4g}", x.value)
                                         : chart_.without;
    if (x.spread > 0)
      result += fmt::format(" ± {:.2g}", x.spread);
    if (x.other)
      result += fmt::format(" ({:.4g})", *x.other);
    return result;
  }

  std::string dot(const chart_dot& what, size_t color, double y) const {
    std::string result;
    if (what.other)
      result += mark(x(*what.other), y, color, true);
    if (!std::isfinite(what.value))
      return result + mark(missing_x_, y, color, false);
    if (what.spread > 0) {
      // A logarithmic axis has no position for non-positive values.
      auto from = x(what.value - what.spread);
      from = std::isfinite(from) ? std::max(from, left_) : left_;
      auto to = std::min(x(what.value + what.spread), right_);
      result
        += fmt::format("<path class=\"line thin s{}\" d=\"M{} {}H{}\"/>", color,
                       coordinate(from), coordinate(y), coordinate(to));
    }
    return result + mark(x(what.value), y, color, false);
  }

  static std::string mark(double x, double y, size_t color, bool hollow) {
    return fmt::format("<circle class=\"{}{}\" cx=\"{}\" cy=\"{}\" r=\"{}\"/>",
                       hollow ? "hollow s" : "f", color, coordinate(x),
                       coordinate(y), radius);
  }

  /// Draws the legend below the plot and sets `end` to its bottom edge.
  std::string legend(double& end) const {
    if (chart_.columns.size() < 2)
      return "";
    std::string result;
    auto at = margin;
    auto y = bottom_ + 60;
    for (size_t i = 0; i < chart_.columns.size(); ++i) {
      auto name = shortened(chart_.columns[i], 60);
      auto wide = 14 + text_width(name) + 20;
      if (at > margin && at + wide > width_) {
        at = margin;
        y += legend_row;
      }
      result += mark(at, y - 4, i, false) + svg_text(at + 9, y, name, "start");
      at += wide;
      end = y + 12;
    }
    return result;
  }

  const dot_chart& chart_;
  chart_axis axis_;
  double left_ = 80;
  double right_ = 0;
  double bottom_ = 0;
  /// Whether any value is infinite, and the x position of such dots.
  bool has_missing_ = false;
  double missing_x_ = 0;
  double width_ = 0;
};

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
  auto add = [&](double x) {
    if (!std::isfinite(x))
      return;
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
  return dot_chart_renderer{*this, min, max}.svg(use);
}

} // namespace caps
