#include "runtime/reporting/report/chart_axis.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

namespace caps {

namespace {

/// Minimum ratio of largest to smallest value for a logarithmic axis.
constexpr double log_axis_ratio_min = 50;

/// Rounds up to 1, 2 or 5 times a power of ten.
double round_step(double x) {
  auto power = std::pow(10, std::floor(std::log10(x)));
  for (auto factor : {1., 2., 5.})
    if (x <= factor * power * (1 + 1e-9))
      return factor * power;
  return 10 * power;
}

std::string power_text(int exponent) {
  if (exponent >= -3 && exponent <= 3)
    return fmt::format("{:g}", std::pow(10, exponent));
  return fmt::format("1e{}", exponent);
}

} // namespace

chart_axis::chart_axis(double min, double max, axis_scale scale, int ticks)
  : min_(min), max_(max), scale_(scale) {
  if (scale_ == axis_scale::logarithmic
      && !(min > 0 && max / min >= log_axis_ratio_min))
    scale_ = axis_scale::linear;
  if (scale_ == axis_scale::logarithmic)
    make_log_ticks();
  else
    make_linear_ticks(ticks);
}

double chart_axis::value_at(double position) const {
  return logarithmic() ? std::pow(min_, 1 - position) * std::pow(max_, position)
                       : std::lerp(min_, max_, position);
}

void chart_axis::make_log_ticks() {
  auto first = static_cast<int>(std::floor(std::log10(min_) + 1e-9));
  auto last = static_cast<int>(std::ceil(std::log10(max_) - 1e-9));
  min_ = std::pow(10, first);
  max_ = std::pow(10, last);
  auto every = std::max(1, (last - first + 5) / 6);
  for (int i = first; i <= last; i += every) {
    auto power = std::pow(10, i);
    ticks_.push_back({power, power_text(i)});
    // Add minor ticks if the axis spans few decades.
    if (last - first <= 2 && i < last)
      for (auto factor : {2, 5})
        ticks_.push_back({factor * power, fmt::format("{:g}", factor * power)});
  }
}

void chart_axis::make_linear_ticks(int ticks) {
  if (scale_ == axis_scale::bytes) {
    constexpr std::array units{"B", "kB", "MB", "GB", "TB", "PB"};
    size_t i = 0;
    for (; i + 1 < units.size() && max_ >= 1000 * divisor_; ++i)
      divisor_ *= 1000;
    unit_ = units[i];
  }
  if (scale_ == axis_scale::percent) {
    divisor_ = 0.01;
    unit_ = "%";
  }
  // Center a constant or nearly constant value: tick labels cannot resolve
  // rounding differences.
  if (!(max_ - min_ > 1e-9 * std::max(std::abs(min_), std::abs(max_)))) {
    auto half = min_ == 0 ? 0.5 : std::abs(min_) / 2;
    if (scale_ == axis_scale::whole)
      half = std::max(half, 0.5);
    auto share = scale_ == axis_scale::percent && min_ >= 0 && max_ <= 1;
    if (share)
      half = 0.05;
    min_ -= half;
    max_ += half;
    if (share) {
      min_ = std::max(0., min_);
      max_ = std::min(1., max_);
    }
  }
  auto step = round_step((max_ - min_) / divisor_ / ticks);
  if (scale_ == axis_scale::whole)
    step = std::max(1., step);
  auto first = std::floor(min_ / divisor_ / step + 1e-9);
  auto last = std::ceil(max_ / divisor_ / step - 1e-9);
  if (scale_ == axis_scale::whole || scale_ == axis_scale::exact) {
    first = std::ceil(min_ / step - 1e-9);
    last = std::floor(max_ / step + 1e-9);
  } else {
    min_ = first * step * divisor_;
    max_ = last * step * divisor_;
  }
  auto digits
    = std::max(0, static_cast<int>(-std::floor(std::log10(step) + 1e-9)));
  for (auto i = first; i <= last; ++i) {
    auto x = i * step;
    auto text = std::abs(x) >= 1e6 || digits > 5
                  ? fmt::format("{:g}", x == 0 ? 0. : x)
                  : fmt::format("{:.{}f}", x == 0 ? 0. : x, digits);
    ticks_.push_back({x * divisor_, text});
  }
}

} // namespace caps
