#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace caps {

/// How an axis scales and formats its values.
enum class axis_scale : uint8_t {
  linear,
  /// Linear, with limits equal to the data range.
  exact,
  /// Like `exact`, with integer ticks.
  whole,
  /// Linear, showing fractions as percentages.
  percent,
  /// Linear, in a suitable byte unit.
  bytes,
  /// Base-10 logarithmic if the values are positive and span a wide range;
  /// otherwise linear.
  logarithmic,
};

/// A tick and its label.
struct axis_tick {
  double value = 0;
  std::string text;
};

/// Computes the limits of a chart axis and its ticks at round numbers.
class chart_axis {
public:
  /// Covers [min, max] with approximately `ticks` ticks.
  /// @pre min <= max, and both are finite
  chart_axis(double min, double max, axis_scale scale, int ticks);

  /// Returns the value at a position from 0 (lower limit) to 1 (upper limit).
  double value_at(double position) const;

  bool logarithmic() const noexcept {
    return scale_ == axis_scale::logarithmic;
  }

  const std::vector<axis_tick>& ticks() const noexcept { return ticks_; }

  /// For example "GB"; empty if the scale implies no unit.
  const std::string& unit() const noexcept { return unit_; }

  /// Appends the unit, if any, to `label`: "sent (GB)".
  std::string labeled(const std::string& label) const {
    return unit_.empty() ? label : label + " (" + unit_ + ")";
  }

private:
  void make_log_ticks();
  void make_linear_ticks(int ticks);

  double min_;
  double max_;
  axis_scale scale_;
  /// Divisor applied to values in tick labels.
  double divisor_ = 1;
  std::string unit_;
  std::vector<axis_tick> ticks_;
};

} // namespace caps
