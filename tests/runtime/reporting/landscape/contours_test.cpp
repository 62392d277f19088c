// Tests contour levels, contour lines and loss landscape figures.

#include "tests/support/catch.hpp"

#include "runtime/reporting/landscape/contours.hpp"
#include "runtime/reporting/landscape/landscape_figures.hpp"
#include "runtime/reporting/report/chart.hpp"
#include "tests/runtime/support/xml.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <sstream>

namespace contours_test {

using namespace caps;
using caps::test::parse_xml;

namespace {

template <class F>
loss_grid grid_of(int64_t columns, int64_t rows, F f) {
  loss_grid result{{-1, 1, columns}, {-1, 1, rows}, {}};
  for (int64_t row = 0; row < rows; ++row)
    for (int64_t column = 0; column < columns; ++column)
      result.values.push_back(
        {f(result.alpha.at(column), result.beta.at(row)), 0.5});
  return result;
}

/// The area and perimeter of a polygon, in units of the plot's side.
struct ring {
  double area = 0;
  double length = 0;
};

/// Measures the outlines of the region drawn above `level`, smallest first.
std::vector<ring> rings_above(const loss_grid& grid, double level) {
  constexpr double side = 460;
  std::vector<std::string> bands;
  for (auto& x : parse_xml(contour_svg({}, grid, figure_target::page)))
    if (x.attributes["class"].starts_with("level"))
      bands.push_back(x.attributes["d"]);
  std::istringstream path{bands.at(contour_levels{grid}.band(level + 1e-9))};
  std::vector<ring> result;
  for (std::string polygon; std::getline(path, polygon, 'Z');) {
    std::istringstream in{polygon.substr(1)};
    std::vector<chart_point> points;
    char comma = 0;
    for (chart_point p; in >> p.x >> comma >> p.y;)
      points.push_back({p.x / side, p.y / side});
    CHECK(in.eof());
    ring sum;
    for (size_t i = 0; i < points.size(); ++i) {
      const auto& a = points[i];
      const auto& b = points[(i + 1) % points.size()];
      sum.area += (a.x * b.y - b.x * a.y) / 2; // shoelace formula
      sum.length += std::hypot(a.x - b.x, a.y - b.y);
    }
    result.push_back({std::abs(sum.area), sum.length});
  }
  std::ranges::sort(result, {}, &ring::area);
  return result;
}

landscape_plan plan_with_trajectories() {
  landscape_plan result;
  result.title = "a <b>";
  result.explained = std::array{0.75, 0.125};
  for (auto name : {"one & only", "other"})
    result.trajectories.push_back(
      {name,
       {0, 1, 2},
       {0, 5, 10},
       {{-0.8, 0.3, 0}, {-0.4, 0.1, 0.1}, {0, 0, 0}}});
  return result;
}

int64_t count(const std::string& svg, const std::string& name,
              const std::string& kind) {
  int64_t result = 0;
  for (const auto& x : parse_xml(svg)) {
    auto own = x.attributes.find("class");
    if (x.name == name && own != x.attributes.end()
        && own->second.find(kind) != std::string::npos)
      ++result;
  }
  return result;
}

} // namespace

TEST_CASE("grid axes include both endpoints and zero exactly", "[contours]") {
  grid_axis x{-1, 1, 51};
  CHECK(x.at(0) == -1);
  CHECK(x.at(25) == 0);
  CHECK(x.at(50) == 1);
  grid_axis uneven{-3 * 0.1, 7 * 0.1, 11};
  CHECK(uneven.at(3) == 0);
  CHECK(uneven.at(10) == 7 * 0.1);
}

TEST_CASE("levels are round numbers", "[contours]") {
  contour_levels far{
    grid_of(3, 3, [](double a, double) { return std::pow(10, 2 * a); })};
  CHECK(far.levels().size() >= 5);
  CHECK(far.levels().size() <= 12);
  for (auto x : {0.1, 1., 10.})
    CHECK(std::ranges::any_of(
      far.levels(), [&](double level) { return level == Approx(x); }));
  CHECK(far.place(0.01) == 0);
  CHECK(far.place(1) == Approx(0.5));
  CHECK(far.place(100) == 1);
  CHECK(far.place(std::numeric_limits<double>::quiet_NaN()) == 1);
  CHECK(far.band(0.01) == 0);
  CHECK(far.band(std::numeric_limits<double>::infinity())
        == far.levels().size());
  CHECK(far.shade(far.levels().size()) == shade_count - 1);
  contour_levels near{grid_of(3, 3, [](double a, double) { return 2 + a; })};
  CHECK(near.levels().size() >= 5);
  CHECK(near.place(2) == Approx(0.5));
  contour_levels flat{grid_of(3, 3, [](double, double) { return 2.; })};
  CHECK(flat.place(2) == 0);
  auto huge
    = grid_of(3, 3, [](double a, double) { return std::pow(10, 40 * a); });
  CHECK(contour_levels{huge}.levels().size() <= 12);
}

TEST_CASE("contours follow the level sets", "[contours]") {
  // A plane: the contour is a straight line, with half of the area above it.
  auto plane = grid_of(5, 5, [](double a, double b) { return 10 + a + b; });
  // gnuplot rounds coordinates to 0.01 pixels.
  auto drawn = [](double x) { return Approx(x).epsilon(3e-4); };
  auto half = rings_above(plane, 10);
  REQUIRE(half.size() == 1);
  CHECK(half[0].area == drawn(0.5));
  CHECK(half[0].length == drawn(2 + std::sqrt(2)));
  auto whole = rings_above(plane, 8);
  REQUIRE(whole.size() == 1);
  CHECK(whole[0].area == drawn(1));
  CHECK(whole[0].length == drawn(4));
  // A paraboloid: the area above a level lies outside a circle.
  auto bowl
    = grid_of(81, 81, [](double a, double b) { return 1 + a * a + b * b; });
  auto rings = rings_above(bowl, 1.4);
  auto radius = std::sqrt(0.4) / 2;
  REQUIRE(rings.size() == 2);
  CHECK(rings[0].area == Approx(M_PI * radius * radius).epsilon(0.01));
  CHECK(rings[0].length == Approx(2 * M_PI * radius).epsilon(0.01));
  CHECK(rings[1].area == drawn(1));
  // A saddle: two opposite corners are above the level.
  for (auto sign : {-1, 1}) {
    auto saddle
      = grid_of(4, 4, [&](double a, double b) { return 5 + sign * a * b; });
    CHECK(rings_above(saddle, 5.4).size() == 2);
  }
}

TEST_CASE("NaN counts as above every level", "[contours]") {
  auto nan = std::numeric_limits<double>::quiet_NaN();
  auto grid = grid_of(5, 5, [&](double a, double b) {
    return a > 0.9 && b > 0.9 ? nan : 1 + a * a;
  });
  auto rings = rings_above(grid, 1.9);
  REQUIRE(rings.size() == 2);
  CHECK(rings[0].area > 0);
  CHECK(rings[0].area == Approx(rings[1].area).epsilon(0.01));
}

TEST_CASE("a landscape has a contour plot and a surface plot", "[contours]") {
  auto plan = plan_with_trajectories();
  auto grid
    = grid_of(21, 31, [](double a, double b) { return 0.1 + a * a + b * b; });
  auto contour = contour_svg(plan, grid, figure_target::file);
  CHECK_THAT(contour, contains("Loss landscape: a &lt;b&gt;"));
  CHECK_THAT(contour, contains("first principal direction, 75.0 % of"));
  CHECK_THAT(contour, contains("<title>one &amp; only</title>"));
  // Three points per trajectory, plus the endpoint markers.
  CHECK(count(contour, "circle", "f1") == 4);
  CHECK(count(contour, "circle", "hollow s2") == 1);
  CHECK(count(contour, "path", "level") >= 5);
  auto surface = surface_svg(plan, grid, figure_target::page);
  CHECK(count(surface, "path", "mesh") == 20 * 30);
  CHECK(count(surface, "path", "edging") == 2);
  CHECK(surface.find("nan") == std::string::npos);
  // Very fine grids are downsampled.
  auto fine = grid_of(301, 301, [](double a, double b) { return 1 + a + b; });
  CHECK(count(surface_svg(plan, fine, figure_target::page), "path", "mesh")
        <= 75 * 75);
}

TEST_CASE("flat and non-finite landscapes can be plotted", "[contours]") {
  auto value = GENERATE(2., std::numeric_limits<double>::infinity());
  auto plan = plan_with_trajectories();
  plan.explained.reset();
  auto grid = grid_of(5, 5, [&](double, double) { return value; });
  for (const auto& svg : {contour_svg(plan, grid, figure_target::file),
                          surface_svg(plan, grid, figure_target::file)}) {
    CHECK_THAT(svg, contains("first random direction"));
    CHECK(svg.find("nan") == std::string::npos);
    CHECK(svg.find("inf") == std::string::npos);
  }
}

} // namespace contours_test
