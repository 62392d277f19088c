#include "runtime/reporting/landscape/contours.hpp"

#include "runtime/reporting/report/chart_axis.hpp"
#include "runtime/reporting/report/figure_style.hpp"
#include "runtime/reporting/report/markup.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>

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

/// A cell corner and its signed height above the level.
struct corner {
  double column;
  double row;
  double above;
};

/// A view of the grid's cells relative to one level.
class thresholded_grid {
public:
  thresholded_grid(const loss_grid& grid, const contour_levels& scale,
                   double level)
    : grid_(grid), scale_(scale), level_(scale.place(level)) {}

  /// Returns the corners of a cell in cyclic order.
  std::array<corner, 4> cell(int64_t column, int64_t row) const {
    return {at(column, row), at(column + 1, row), at(column + 1, row + 1),
            at(column, row + 1)};
  }

private:
  corner at(int64_t column, int64_t row) const {
    return {static_cast<double>(column), static_cast<double>(row),
            scale_.place(grid_.at(column, row).loss) - level_};
  }

  const loss_grid& grid_;
  const contour_levels& scale_;
  double level_;
};

/// Interpolates the point where the level crosses the edge between two corners.
corner between(const corner& a, const corner& b) {
  auto share = a.above / (a.above - b.above);
  return {a.column + share * (b.column - a.column),
          a.row + share * (b.row - a.row), 0};
}

std::string text_of(const corner& x, const grid_to_pixels& place) {
  auto p = place(x.column, x.row);
  return coordinate(p.x) + "," + coordinate(p.y);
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

std::string filled_contour_path(const loss_grid& grid,
                                const contour_levels& scale, double level,
                                const grid_to_pixels& place) {
  std::string result;
  thresholded_grid cut{grid, scale, level};
  auto above = [](const corner& x) { return x.above >= 0; };
  for (int64_t row = 0; row + 1 < grid.beta.points; ++row) {
    // Merge adjacent cells that lie entirely above the level.
    int64_t begin = 0;
    auto close = [&](int64_t end) {
      if (end > begin)
        result += fmt::format("M{}L{}L{}L{}Z",
                              text_of(cut.cell(begin, row)[0], place),
                              text_of(cut.cell(end - 1, row)[1], place),
                              text_of(cut.cell(end - 1, row)[2], place),
                              text_of(cut.cell(begin, row)[3], place));
      begin = end + 1;
    };
    for (int64_t column = 0; column + 1 < grid.alpha.points; ++column) {
      auto cell = cut.cell(column, row);
      auto count = std::ranges::count_if(cell, above);
      if (count == 4)
        continue;
      close(column);
      std::string part;
      for (size_t i = 0; i < 4 && count > 0; ++i) {
        const auto& a = cell[i];
        const auto& b = cell[(i + 1) % 4];
        auto add = [&](const corner& x) {
          part += (part.empty() ? "M" : "L") + text_of(x, place);
        };
        if (above(a))
          add(a);
        if (above(a) != above(b))
          add(between(a, b));
      }
      if (!part.empty())
        result += part + "Z";
    }
    close(grid.alpha.points - 1);
  }
  return result;
}

std::string contour_line_path(const loss_grid& grid,
                              const contour_levels& scale, double level,
                              const grid_to_pixels& place) {
  std::string result;
  thresholded_grid cut{grid, scale, level};
  for (int64_t row = 0; row + 1 < grid.beta.points; ++row)
    for (int64_t column = 0; column + 1 < grid.alpha.points; ++column) {
      auto cell = cut.cell(column, row);
      std::vector<corner> ends;
      for (size_t i = 0; i < 4; ++i) {
        const auto& a = cell[i];
        const auto& b = cell[(i + 1) % 4];
        if ((a.above >= 0) != (b.above >= 0))
          ends.push_back(between(a, b));
      }
      // A saddle cell has two segments; compare `filled_contour_path`.
      for (size_t i = 0; i + 1 < ends.size(); i += 2)
        result += fmt::format("M{}L{}", text_of(ends[i], place),
                              text_of(ends[i + 1], place));
    }
  return result;
}

} // namespace caps
