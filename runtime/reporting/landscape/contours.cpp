#include "runtime/reporting/landscape/contours.hpp"

#include "runtime/recording/debugger/gnuplot.hpp"
#include "runtime/reporting/report/chart_axis.hpp"
#include "runtime/reporting/report/figure_style.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <sstream>

namespace caps {

namespace {

/// Minimum ratio of largest to smallest loss for logarithmic levels.
constexpr double log_levels_ratio_min = 5;

constexpr size_t levels_max = 12;

/// Returns up to `levels_max` round, logarithmically spaced values between
/// `low` and `high`.
std::vector<double> round_levels(double low, double high) {
  const std::vector<std::vector<double>> choices{
    {1, 1.5, 2, 3, 5, 7}, {1, 2, 5}, {1}};
  for (const auto& factors : choices) {
    std::vector<double> result;
    auto last = std::ceil(std::log10(high));
    for (auto power = std::floor(std::log10(low)); power <= last; ++power)
      for (auto factor : factors)
        if (auto x = factor * std::pow(10, power); x > low && x < high)
          result.push_back(x);
    if (result.size() <= levels_max)
      return result;
    // Too many decades: skip some powers of ten.
    if (&factors == &choices.back()) {
      auto every = (result.size() + levels_max - 1) / levels_max;
      std::vector<double> some;
      for (size_t i = 0; i < result.size(); i += every)
        some.push_back(result[i]);
      return some;
    }
  }
  return {};
}

/// Formats the normalized losses with a border of zero width below all levels,
/// which closes every contour line. gnuplot 5 has no filled contours.
std::string bordered_grid(const loss_grid& grid, const contour_levels& scale) {
  std::string result;
  for (int64_t row = -1; row <= grid.beta.points; ++row) {
    for (int64_t column = -1; column <= grid.alpha.points; ++column) {
      auto i = std::clamp<int64_t>(column, 0, grid.alpha.points - 1);
      auto k = std::clamp<int64_t>(row, 0, grid.beta.points - 1);
      result += fmt::format(
        "{} {} {}\n", i, k,
        i == column && k == row ? scale.place(grid.at(i, k).loss) : -1);
    }
    result += '\n';
  }
  return result;
}

} // namespace

contour_levels::contour_levels(const loss_grid& grid) {
  lowest_ = std::numeric_limits<double>::infinity();
  highest_ = -lowest_;
  for (const auto& x : grid.values)
    if (std::isfinite(x.loss)) {
      lowest_ = std::min(lowest_, x.loss);
      highest_ = std::max(highest_, x.loss);
    }
  if (lowest_ > highest_) // nothing is finite
    lowest_ = highest_ = 0;
  logarithmic_ = lowest_ > 0 && highest_ / lowest_ >= log_levels_ratio_min;
  if (logarithmic_) {
    levels_ = round_levels(lowest_, highest_);
    return;
  }
  chart_axis axis{lowest_, highest_, axis_scale::linear, 12};
  for (const auto& tick : axis.ticks())
    if (tick.value > lowest_ && tick.value < highest_)
      levels_.push_back(tick.value);
}

double contour_levels::place(double loss) const {
  if (!(highest_ > lowest_))
    return 0;
  if (!std::isfinite(loss))
    return 1;
  auto x = logarithmic_
             ? std::log(loss / lowest_) / std::log(highest_ / lowest_)
             : (loss - lowest_) / (highest_ - lowest_);
  return std::clamp(x, 0., 1.);
}

size_t contour_levels::band(double loss) const {
  auto x = std::isfinite(loss) ? loss : highest_;
  return static_cast<size_t>(std::ranges::upper_bound(levels_, x)
                             - levels_.begin());
}

size_t contour_levels::shade(size_t band) const {
  return band * (shade_count - 1) / std::max<size_t>(1, levels_.size());
}

std::vector<std::string> trace_contours(const loss_grid& grid,
                                        const contour_levels& scale) {
  std::vector heights{-0.5};
  for (auto level : scale.levels())
    heights.push_back(scale.place(level));
  std::istringstream table{run_gnuplot(
    fmt::format("set contour; unset surface; set cntrparam levels discrete {}\n"
                "set table; splot '-' with lines\n{}e\n",
                fmt::join(heights, ", "), bordered_grid(grid, scale)))};
  // gnuplot splits long lines into pieces and lists the last piece first, so
  // reversing each piece makes them consecutive.
  std::vector<std::string> result(heights.size()), piece;
  std::string last_point;
  double height = 0;
  for (std::string line, x, y; std::getline(table, line);) {
    if (!line.starts_with('#')
        && std::istringstream{line} >> x >> y >> height) {
      piece.push_back(line);
    } else if (!piece.empty()) {
      auto band = std::ranges::min_element(
        heights, {}, [&](double h) { return std::abs(h - height); });
      auto& rows = result[static_cast<size_t>(band - heights.begin())];
      if (!rows.empty() && piece.back() != last_point)
        rows += '\n';
      std::ranges::reverse(piece);
      rows += fmt::format("{}\n", fmt::join(piece, "\n"));
      last_point = piece.back();
      piece.clear();
    }
  }
  return result;
}

} // namespace caps
