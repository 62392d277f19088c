// Tests axes, SVG figures and text escaping.

#include "tests/support/catch.hpp"

#include "runtime/reporting/report/chart.hpp"
#include "runtime/reporting/report/confusion_figure.hpp"
#include "runtime/reporting/report/dot_chart.hpp"
#include "runtime/reporting/report/graph_figure.hpp"
#include "runtime/reporting/report/markup.hpp"
#include "runtime/reporting/report/protocol_curves.hpp"
#include "tests/runtime/support/xml.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>

namespace chart_test {

using namespace caps;
using caps::test::parse_xml;

namespace {

std::vector<std::string> texts(const chart_axis& x) {
  std::vector<std::string> result;
  for (const auto& tick : x.ticks())
    result.push_back(tick.text);
  return result;
}

using words = std::vector<std::string>;

/// Counts the SVG elements with the given name and class prefix.
int64_t count(const std::string& svg, const std::string& name,
              const std::string& kind = "") {
  int64_t result = 0;
  for (const auto& x : parse_xml(svg)) {
    auto own = x.attributes.find("class");
    if (x.name == name
        && (kind.empty()
            || (own != x.attributes.end() && own->second.starts_with(kind))))
      ++result;
  }
  return result;
}

line_chart chart_of(std::vector<chart_point> points) {
  line_chart result;
  result.title = "a <b> & \"c\"";
  result.x_label = "x";
  result.y_label = "y";
  chart_line line;
  line.name = "node 'one'";
  line.points = std::move(points);
  result.lines.push_back(line);
  return result;
}

} // namespace

TEST_CASE("axis ticks are round numbers", "[chart]") {
  CHECK(texts({0, 10, axis_scale::linear, 5})
        == words{"0", "2", "4", "6", "8", "10"});
  CHECK(texts({0.31, 0.62, axis_scale::linear, 5})
        == words{"0.3", "0.4", "0.5", "0.6", "0.7"});
  CHECK(texts({0.5, 0.82, axis_scale::percent, 5})
        == words{"50", "60", "70", "80", "90"});
  CHECK(texts({0, 1, axis_scale::percent, 5})
        == words{"0", "20", "40", "60", "80", "100"});
  CHECK(texts({1, 3, axis_scale::whole, 7}) == words{"1", "2", "3"});
  CHECK(texts({1, 1, axis_scale::whole, 7}) == words{"1"});
  CHECK(texts({0.0004, 2, axis_scale::logarithmic, 5})
        == words{"1e-4", "0.001", "0.01", "0.1", "1", "10"});
  // Narrow or non-positive ranges fall back to a linear scale.
  CHECK(texts({1, 5, axis_scale::logarithmic, 5})
        == words{"1", "2", "3", "4", "5"});
  CHECK(texts({0, 500, axis_scale::logarithmic, 5}).front() == "0");
  // Zero is printed without an exponent.
  CHECK(texts({0, 7e-14, axis_scale::linear, 5})
        == words{"0", "2e-14", "4e-14", "6e-14", "8e-14"});
  chart_axis bytes{0, 1.9e9, axis_scale::bytes, 5};
  CHECK(bytes.unit() == "GB");
  CHECK(texts(bytes) == words{"0.0", "0.5", "1.0", "1.5", "2.0"});
}

TEST_CASE("axes cover the data range", "[chart]") {
  for (auto scale : {axis_scale::linear, axis_scale::percent, axis_scale::bytes,
                     axis_scale::logarithmic})
    for (auto [low, high] :
         {std::pair{0.2, 0.9}, std::pair{0., 0.}, std::pair{3., 3.},
          std::pair{1e-9, 1e12}, std::pair{-5., 17.}, std::pair{1e300, 1e301},
          std::pair{1e20, std::nextafter(1e20, 1e21)}}) {
      INFO(low << " to " << high);
      chart_axis x{low, high, scale, 5};
      CHECK(low >= x.value_at(-1e-9));
      CHECK(high <= x.value_at(1 + 1e-9));
      CHECK(x.value_at(0) < x.value_at(1));
      auto chart = chart_of({{low, low}, {high, high}});
      chart.x_scale = chart.y_scale = scale;
      CHECK(count(chart.svg(figure_target::page), "circle") == 2);
      CHECK(x.ticks().size() >= 2);
      CHECK(x.ticks().size() <= 14);
    }
}

TEST_CASE("a line chart draws its points", "[chart]") {
  auto svg = chart_of({{1, 2}, {2, 4}, {3, 3}}).svg(figure_target::file);
  CHECK(count(svg, "circle") == 3);
  CHECK(count(svg, "style") == 1);
  CHECK_THAT(svg, contains("a &lt;b&gt; &amp; &quot;c&quot;"));
  CHECK_THAT(svg, contains("node &#39;one&#39;: 3 at the end"));
  CHECK(count(chart_of({{1, 2}}).svg(figure_target::page), "style") == 0);
}

TEST_CASE("a chart omits non-finite values", "[chart]") {
  auto nan = std::numeric_limits<double>::quiet_NaN();
  auto inf = std::numeric_limits<double>::infinity();
  auto chart = chart_of({{1, 2}, {2, nan}, {3, inf}, {4, 5}});
  CHECK_FALSE(chart.empty());
  auto svg = chart.svg(figure_target::page);
  CHECK(count(svg, "circle") == 2);
  CHECK(svg.find("nan") == std::string::npos);
  CHECK(svg.find("inf") == std::string::npos);
  // Two separate segments: nothing is drawn from 1 to 4.
  auto gap = chart_of({{0, 1}, {1, 2}, {2, nan}, {4, 5}, {5, 6}});
  gap.lines[0].name.clear();
  std::string outline;
  for (const auto& x : parse_xml(gap.svg(figure_target::page)))
    if (x.name == "path" && x.attributes.at("class") == "line s0")
      outline += x.attributes.at("d");
  CHECK(std::ranges::count(outline, 'M') == 2);
  CHECK(std::ranges::count(outline, 'L') == 2);
  CHECK(count(chart_of({{1, nan}}).svg(figure_target::page), "circle") == 0);
  CHECK(count(dot_chart{}.svg(figure_target::page), "circle") == 0);
  bar_chart bars;
  CHECK(count(bars.svg(figure_target::page), "path", "f0") == 0);
  bars.bars = {{"a", nan}, {"b", inf}, {"c", 1}};
  CHECK(count(bars.svg(figure_target::page), "path", "f0") == 1);
  CHECK(chart_of({{1, nan}}).empty());
  CHECK(count(chart_of({}).svg(figure_target::page), "circle") == 0);
}

TEST_CASE("names cannot inject gnuplot commands or markup", "[chart]") {
  auto name
    = GENERATE(as<std::string>{}, "'; exit; '", "\"`echo x`\"", "\nEOD\nexit\n",
               "@a_b^{c} %s%n \\", "</text><script/>&x;", "\xff");
  auto lines = chart_of({{1, 2}});
  lines.title = lines.x_label = lines.y_label = lines.lines[0].name = name;
  bar_chart bars{"", name, name, name, axis_scale::linear, {{name, 1}}};
  dot_chart dots{"",
                 name,
                 name,
                 axis_scale::linear,
                 "",
                 {name, "b"},
                 {{name, {chart_dot{}}}}};
  auto page = figure_target::page;
  for (const auto& svg : {lines.svg(page), bars.svg(page), dots.svg(page)}) {
    CHECK(count(svg, "script") == 0);
    CHECK(std::ranges::count_if(parse_xml(svg),
                                [&](const auto& x) {
                                  return x.name == "text"
                                         && x.text == escaped(name);
                                })
          == 4);
  }
}

TEST_CASE("long lines are downsampled", "[chart]") {
  std::vector<chart_point> points;
  for (int i = 0; i < 100'000; ++i)
    points.push_back({double(i), std::sin(i / 1000.)});
  auto svg = chart_of(points).svg(figure_target::page);
  CHECK(svg.size() < 20'000);
  CHECK(count(svg, "circle") == 0);
}

TEST_CASE("bar charts, graphs and confusion matrices render as SVG",
          "[chart]") {
  bar_chart bars{
    "b", "bars", "x", "y", axis_scale::percent, {{"0", 0.25}, {"1", 0.75}}};
  CHECK(count(bars.svg(figure_target::page), "path", "f0") == 2);
  graph_figure graph{
    "g",
    "graph",
    {{"0", "node 0"}, {"1", "node 1"}, {"2", "node 2"}},
    {{0, 1, true, "0.5", "0 to 1", 1}, {1, 2, false, "0.25", "1 to 2", 0.5}}};
  auto drawn = graph.svg(figure_target::file);
  CHECK(count(drawn, "circle", "node") == 3);
  CHECK(count(drawn, "path", "edge") == 2);
  CHECK(count(drawn, "path", "arrow") == 1);
  CHECK_THAT(drawn, contains(">0.25</text>"));
  graph.columns = 2;
  CHECK(count(graph.svg(figure_target::page), "circle", "node") == 3);
  // With collinear nodes, an edge curves around the node in between.
  graph.columns = 3;
  CHECK(graph.svg(figure_target::page).find('Q') == std::string::npos);
  graph.edges.push_back({2, 0, true, "", "2 to 0", 1});
  CHECK(graph.svg(figure_target::page).find('Q') != std::string::npos);
  confusion_matrix counts{3};
  counts.add(0, 0, 7);
  counts.add(1, 2, 4);
  auto matrix = confusion_svg(counts, {}, "matrix", figure_target::file);
  CHECK(count(matrix, "rect", "heat") == 2);
  CHECK_THAT(matrix, contains("4 of 4 samples of class 1 predicted as 2"));
  // Counts are omitted with 100 classes.
  CHECK(
    parse_xml(confusion_svg(confusion_matrix{100}, {}, "", figure_target::page))
      .size()
    < 60);
}

TEST_CASE("text is escaped and sanitized", "[chart]") {
  CHECK(escaped("<script>alert('&\"')</script>")
        == "&lt;script&gt;alert(&#39;&amp;&quot;&#39;)&lt;/script&gt;");
  CHECK(escaped("ä 例 🙂 \n") == "ä 例 🙂 \n");
  const std::string mark = "\xef\xbf\xbd";
  // Control characters, truncated and overlong UTF-8, surrogates, U+FFFF.
  CHECK(escaped(std::string{'a', '\0', 'b'}) == "a" + mark + "b");
  CHECK(escaped("\x1b[2J") == mark + "[2J");
  CHECK(escaped("\xc3") == mark);
  CHECK(escaped("\xff") == mark);
  CHECK(escaped("\xc0\xaf") == mark + mark);
  CHECK(escaped("\xed\xa0\x80") == mark + mark + mark);
  CHECK(escaped("\xef\xbf\xbf") == mark + mark + mark);
  CHECK(escaped("\xc2\x9b") == mark + mark);
  CHECK(shortened("äöüß", 4) == "äöüß");
  CHECK(shortened("äöüßx", 4) == "äöü…");
}

TEST_CASE("layers of a large model are grouped by module", "[chart]") {
  auto names_of = [](int blocks) {
    finished_run run;
    for (int i = 0; i < blocks; ++i)
      for (std::string layer : {"conv1", "conv2"})
        run.numbers.push_back(
          {.position = 1,
           .name = "skipped_share",
           .of = fmt::format("layer{}.{}.{}.weight", i / 4, i % 4, layer),
           .value = i / 4 + 0.25 * (i % 4)});
    auto charts = protocol_curves(run, {});
    REQUIRE(charts.size() == 1);
    std::map<std::string, double> result;
    for (const auto& x : charts[0].lines)
      result[x.name] = x.points.at(0).y;
    return result;
  };
  CHECK(names_of(6).size() == 12);
  CHECK(names_of(12).size() == 12);
  CHECK(names_of(12).at("layer2.3") == Approx(2.75));
  auto parts = names_of(16);
  CHECK(parts.size() == 4);
  CHECK(parts.at("layer1") == Approx(1.375));
}

TEST_CASE("a table renders as a dot chart", "[chart]") {
  constexpr auto never = std::numeric_limits<double>::infinity();
  dot_chart x;
  x.title = "seconds";
  x.label = "s";
  x.without = "never";
  x.columns = {"near", "far"};
  CHECK(x.empty());
  x.rows.push_back({"a <b>",
                    {chart_dot{.value = 1, .spread = 2, .other = 3},
                     chart_dot{.value = 90, .spread = 1, .other = {}}}});
  CHECK_FALSE(x.empty());
  auto complete = x.svg(figure_target::file);
  CHECK(count(complete, "circle", "f") == 4); // two in the legend
  CHECK(count(complete, "circle", "hollow") == 1);
  CHECK(count(complete, "path", "line") == 2);
  CHECK(complete.find("never") == std::string::npos);
  // The first cell is missing; the second is infinite.
  x.rows.push_back(
    {"c", {std::nullopt, chart_dot{.value = never, .spread = 0, .other = {}}}});
  auto lacking = x.svg(figure_target::file);
  CHECK(count(lacking, "circle", "f") == 5);
  CHECK(lacking.find("c, far: never") != std::string::npos);
  CHECK(lacking.find("c, near") == std::string::npos);
  // From left to right: 1, 90, infinity.
  std::vector<double> places;
  for (const auto& element : parse_xml(lacking))
    if (element.name == "circle"
        && element.attributes.at("class") != "hollow s0")
      places.push_back(std::stod(element.attributes.at("cx")));
  places.erase(places.begin(), places.begin() + 2); // the legend
  CHECK(places.at(0) < places.at(1));
  CHECK(places.at(1) < places.at(2));
}

} // namespace chart_test
