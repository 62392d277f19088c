#include "runtime/reporting/report/plot_area.hpp"

#include "runtime/reporting/report/markup.hpp"

#include <fmt/format.h>

#include <array>
#include <cmath>
#include <set>

namespace caps {

namespace {

constexpr double legend_row = 18;

/// Lines with at most this many points get markers.
constexpr size_t dots_max = 30;

/// Longer series are downsampled by averaging.
constexpr size_t line_points_max = 800;

/// The dash pattern for each color.
constexpr std::array<std::string_view, palette_size> dashes{
  "", "7 3", "2 3", "9 3 2 3", "4 2", "12 4", "1 4"};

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

std::string color_of(const chart_line& x) {
  return x.in_text_color ? "m" : std::to_string(x.color);
}

std::string pattern_of(const chart_line& x) {
  auto dash = x.in_text_color || x.weight == line_weight::thin
                ? std::string_view{}
                : dashes[x.color % dashes.size()];
  return dash.empty() ? "" : fmt::format(" stroke-dasharray=\"{}\"", dash);
}

} // namespace

bool drawable(const chart_point& p) {
  return std::isfinite(p.x) && std::isfinite(p.y);
}

std::string line_attributes(const chart_line& x) {
  auto weight = x.weight == line_weight::mean   ? " mean"
                : x.weight == line_weight::thin ? " thin"
                                                : "";
  return fmt::format("class=\"line s{}{}\"{}", color_of(x), weight,
                     pattern_of(x));
}

std::string plot_area::at(const chart_point& p) const {
  return coordinate(x(p.x)) + "," + coordinate(y(p.y));
}

std::string plot_area::frame(const std::string& title,
                             const std::string& label) const {
  auto result = svg_text(12, 20, shortened(title, 74), "start", "title");
  std::string grid;
  for (const auto& tick : y_.ticks()) {
    auto at = y(tick.value);
    grid += fmt::format("M{} {}H{}", coordinate(box_.left), coordinate(at),
                        coordinate(box_.right));
    result += svg_text(box_.left - 7, at + 4, tick.text, "end");
  }
  result += fmt::format("<path class=\"grid\" d=\"{}\"/>\n", grid);
  return result
         + svg_text(12, box_.top - 10, y_.labeled(label), "start", "quiet");
}

std::string plot_area::x_axis(const std::string& label) const {
  std::string marks;
  auto result = caption(label);
  for (const auto& tick : x_.ticks()) {
    marks += fmt::format("M{} {}v5", coordinate(x(tick.value)),
                         coordinate(box_.bottom));
    result += svg_text(x(tick.value), box_.bottom + 19, tick.text);
  }
  return result
         + fmt::format("<path class=\"frame\" d=\"M{} {}H{}{}\"/>\n",
                       coordinate(box_.left), coordinate(box_.bottom),
                       coordinate(box_.right), marks);
}

std::string plot_area::caption(const std::string& label) const {
  return svg_text((box_.left + box_.right) / 2, box_.bottom + 38,
                  x_.labeled(label), "middle", "quiet");
}

std::string plot_area::range(const chart_line& x) const {
  std::string path, back;
  for (const auto& r : x.range)
    if (std::isfinite(r.low) && std::isfinite(r.high)) {
      path += (path.empty() ? "M" : "L") + at({r.x, r.low});
      back = "L" + at({r.x, r.high}) + back;
    }
  if (path.empty())
    return "";
  return fmt::format("<path class=\"band f{}\" d=\"{}{}Z\"/>\n", color_of(x),
                     path, back);
}

std::string plot_area::line(const chart_line& x) const {
  std::string path, dots;
  auto points = downsample_points(x.points);
  auto open = false;
  for (const auto& p : points) {
    if (!drawable(p)) {
      open = false;
      continue;
    }
    path += (open ? "L" : "M") + at(p);
    open = true;
    if (points.size() <= dots_max && x.weight != line_weight::thin)
      dots += fmt::format("<circle cx=\"{}\" cy=\"{}\" r=\"{}\"/>",
                          coordinate(this->x(p.x)), coordinate(y(p.y)),
                          x.weight == line_weight::mean ? 3.2 : 2.4);
  }
  if (path.empty())
    return "";
  const auto& last = x.points.back();
  auto name = x.name.empty() ? "" : x.name + ": ";
  return fmt::format("<g><title>{}{} at the end</title>"
                     "<path {} d=\"{}\"/>"
                     "<g class=\"f{}\">{}</g></g>\n",
                     escaped(name), fmt::format("{:.6g}", last.y),
                     line_attributes(x), path, color_of(x), dots);
}

std::string plot_area::legend(const std::vector<chart_line>& lines,
                              double& bottom) const {
  std::string result;
  std::set<std::string> known;
  auto left = box_.left;
  auto top = box_.bottom + 60;
  for (const auto& line : lines) {
    if (line.name.empty() || line.points.empty()
        || !known.insert(line.name).second)
      continue;
    auto text = shortened(line.name, 60);
    auto width = 40 + text_width(text) + 16;
    if (left > box_.left && left + width > box_.figure_width()) {
      left = box_.left;
      top += legend_row;
    }
    result += fmt::format("<path {} d=\"M{} {}h30\"/>\n", line_attributes(line),
                          coordinate(left), coordinate(top - 4));
    result += svg_text(left + 36, top, text, "start");
    left += width;
    bottom = top + 12;
  }
  return result;
}

} // namespace caps
