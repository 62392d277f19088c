#include "runtime/reporting/report/gnuplot_figure.hpp"

#include "runtime/recording/debugger/gnuplot.hpp"
#include "runtime/reporting/report/markup.hpp"

#include <boost/property_tree/ptree.hpp>
#include <boost/property_tree/xml_parser.hpp>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <sstream>

namespace caps {

namespace {

// Sizes in pixels for gnuplot's SVG terminal with a 10-point font.
constexpr double unit_marker_radius = 3.75;
constexpr double legend_character_width = 7;
constexpr double legend_sample_width = 49;
constexpr double legend_row_height = 18;

constexpr size_t legend_characters_max = 60;

/// Copies the shapes and labels of gnuplot's SVG and resolves the placeholders.
class placeholder_resolver {
public:
  using annotation = gnuplot_figure::annotation;

  explicit placeholder_resolver(const std::vector<annotation>& annotations)
    : annotations_(annotations) {}

  std::string resolve(const std::string& svg) && {
    std::istringstream in{svg};
    element document;
    boost::property_tree::read_xml(in, document);
    visit(document.get_child("svg"));
    return std::move(result_);
  }

private:
  using element = boost::property_tree::ptree;

  static std::string attribute(const element& x, const std::string& name) {
    return x.get("<xmlattr>." + name, "");
  }

  const annotation& style_of(const element& x, const std::string& name) const {
    size_t r = 0, g = 0, b = 0;
    std::sscanf(attribute(x, name).c_str(), "rgb(%zu,%zu,%zu)", &r, &g, &b);
    return annotations_.at(r << 16 | g << 8 | b);
  }

  void visit(const element& group) {
    for (const auto& [name, x] : group)
      if (name == "g")
        visit(x);
      else if (name == "text")
        add_label(group, x.get("tspan", x.data()));
      else if (name == "use")
        add_marker(x);
      else if (name == "path")
        add_path(style_of(x, "stroke"), attribute(x, "d"));
      else if (name == "polygon")
        add_path(style_of(x, "fill"), "M" + attribute(x, "points") + "Z");
  }

  void add_label(const element& group, const std::string& placeholder) {
    if (placeholder.empty())
      return;
    const auto& label = annotations_.at(std::stoul(placeholder));
    result_ += fmt::format(
      "<text transform=\"{}\" text-anchor=\"{}\" class=\"{}\">{}</text>\n",
      attribute(group, "transform"), attribute(group, "text-anchor"),
      label.css_class, escaped(label.text));
  }

  /// Replaces a symbol reference, whose ID would not be unique in a page.
  void add_marker(const element& use) {
    double x = 0, y = 0, radius = 0;
    if (std::sscanf(attribute(use, "transform").c_str(),
                    "translate(%lf,%lf) scale(%lf)", &x, &y, &radius)
        != 3)
      return;
    result_ += fmt::format("<circle cx=\"{}\" cy=\"{}\" r=\"{}", x, y, radius);
    close_shape("circle", style_of(use, "color"));
  }

  void add_path(const annotation& style, const std::string& outline) {
    if (style.compound && &style == last_style_) {
      result_.insert(last_outline_, outline);
      return;
    }
    result_ += "<path d=\"";
    last_style_ = &style;
    last_outline_ = result_.size();
    result_ += outline;
    close_shape("path", style);
  }

  void close_shape(std::string_view name, const annotation& style) {
    result_ += fmt::format("\" class=\"{}\"", style.css_class);
    result_ += style.text.empty() ? "/>\n"
                                  : fmt::format("><title>{}</title></{}>\n",
                                                escaped(style.text), name);
  }

  const std::vector<annotation>& annotations_;
  std::string result_;
  /// The style of the last path, and the offset of its outline in `result_`.
  const annotation* last_style_ = nullptr;
  size_t last_outline_ = 0;
};

} // namespace

gnuplot_figure::gnuplot_figure(std::string title, const figure_layout& layout)
  : title_(std::move(title)), layout_(layout) {
  command("set label {} at screen px(12), screen py(17)",
          text(shortened(title_, 74), "title"));
  command("set border 1; set tics out nomirror scale 0.7; set ytics scale 0");
  command("set grid noxtics ytics linetype 1 linecolor rgb {}",
          color({"grid"}));
  command("set style fill solid noborder; set clip two; unset colorbox");
}

std::string gnuplot_figure::text(std::string content, std::string css_class) {
  // Pad to the length of the text, from which gnuplot computes the layout.
  auto result
    = fmt::format("'{:_<{}}'", annotations_.size(), characters_in(content));
  annotations_.push_back({std::move(css_class), std::move(content)});
  return result;
}

size_t gnuplot_figure::color(annotation style) {
  annotations_.push_back(std::move(style));
  return annotations_.size() - 1;
}

std::string gnuplot_figure::data(std::string_view rows) {
  auto name = fmt::format("$data{}", data_blocks_++);
  command("{} << EOD\n{}EOD", name, rows);
  return name;
}

void gnuplot_figure::axis(char name, const chart_axis& scale,
                          const std::string& label) {
  // gnuplot clips markers that rounding puts just outside the range.
  command("set {}range [{:.17e}:{:.17e}]", name, scale.value_at(-1e-6),
          scale.value_at(1 + 1e-6));
  if (scale.logarithmic())
    command("set logscale {}", name);
  ticks(name, scale.ticks());
  if (name == 'y')
    subtitle(scale.labeled(label));
  else
    command("set xlabel {} offset 0, 0.3", text(scale.labeled(label), "quiet"));
}

void gnuplot_figure::ticks(char name, const std::vector<axis_tick>& values) {
  std::vector<std::string> list;
  for (const auto& x : values)
    list.push_back(fmt::format("{} {:.17e}", text(x.text), x.value));
  if (list.empty())
    command("unset {}tics", name);
  else
    command("set {}tics ({})", name, fmt::join(list, ", "));
}

void gnuplot_figure::subtitle(const std::string& content) {
  command("set label {} at screen px(12), screen py(33)",
          text(content, "quiet"));
}

void gnuplot_figure::legend(const std::string& name, std::string_view style) {
  if (name.empty() || std::ranges::count(legend_, name) > 0)
    return;
  legend_.push_back(name);
  plot("keyentry with {} title {}", style,
       text(shortened(name, legend_characters_max)));
}

std::string gnuplot_figure::line_style(const chart_line& line,
                                       const std::string& tooltip) {
  auto css = "line s" + line.color_suffix();
  if (line.weight != line_weight::plain)
    css += line.weight == line_weight::thin ? " thin" : " mean";
  if (line.weight != line_weight::thin && !line.in_text_color && line.color > 0)
    css += fmt::format(" d{}", line.color);
  auto result = fmt::format("lines linecolor rgb {}", color({css, tooltip}));
  legend(line.name, result);
  return result;
}

std::string gnuplot_figure::marker_style(annotation style, double radius) {
  // The singular keyword is valid in both `plot` and `set label`.
  return fmt::format("point pointtype 7 pointsize {} linecolor rgb {}",
                     radius / unit_marker_radius, color(std::move(style)));
}

std::string gnuplot_figure::svg(figure_target target,
                                std::string_view verb) const {
  auto width = std::ceil(layout_.left + layout_.width + layout_.right);
  auto legend_top = layout_.top + layout_.height + layout_.bottom;
  // gnuplot does not enlarge the canvas to fit the legend.
  size_t longest = 4;
  for (const auto& name : legend_)
    longest = std::clamp(characters_in(name), longest, legend_characters_max);
  auto entry_width = legend_sample_width
                     + legend_character_width * static_cast<double>(longest);
  auto columns = std::max(1., std::floor(layout_.width / entry_width));
  auto rows = std::ceil(static_cast<double>(legend_.size()) / columns);
  auto height = std::ceil(legend_top + rows * legend_row_height + 4);
  // px and py convert pixels from the top left to screen coordinates. Plotting
  // NaN draws the axes even if there is no data.
  auto script = fmt::format(
    "set terminal svg noenhanced size {0}, {1} font ',10'\n"
    "px(x) = x / {0:.1f}; py(y) = 1 - y / {1:.1f}\n"
    "set lmargin at screen px({2}); set rmargin at screen px({2} + {3})\n"
    "set tmargin at screen py({4}); set bmargin at screen py({4} + {5})\n"
    "set key at screen 0.5, screen py({6}) center top horizontal maxcols {7} "
    "maxrows {11} Left reverse samplen 3.5 spacing 1.2 noautotitle\n"
    "{8}{9} NaN{10}\n",
    width, height, layout_.left, layout_.width, layout_.top, layout_.height,
    legend_top, columns, script_, verb, plots_, rows);
  return svg_begin(width, height, title_, target)
         + placeholder_resolver{annotations_}.resolve(run_gnuplot(script))
         + std::string{svg_end};
}

std::string data_rows(const std::vector<chart_point>& points) {
  std::string result;
  for (const auto& p : points)
    result += p.finite() ? fmt::format("{} {}\n", p.x, p.y) : "\n";
  return result;
}

} // namespace caps
