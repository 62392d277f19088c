#pragma once

#include "actors/observation/metric_set.hpp"

#include <optional>
#include <string>

namespace caps {

/// The label, unit and precision with which outputs display a metric. For
/// example, an "acc" of 0.812 becomes "accuracy 81.20 %".
struct metric_format {
  explicit metric_format(std::string metric);

  /// Formats a scaled value without its unit; "-" if it is missing.
  std::string text(const std::optional<double>& value) const;

  /// Returns a column title, such as "test acc %" for the prefix "test", or
  /// "accuracy %" without a prefix.
  std::string title(const std::string& prefix) const;

  /// Returns a phrase such as "accuracy 81.20 %".
  std::string phrase(double value) const;

  /// The name in columns and keys, such as "acc".
  std::string name;
  /// The name in prose, such as "accuracy".
  std::string label;
  /// " %" or empty.
  std::string unit;
  double scale = 1;
  /// Decimal places.
  int digits = 4;
};

/// One right-aligned column per metric in a plain-text table. Each column
/// starts with a space.
struct metric_text_columns {
  /// The start of the column's title, such as "test". See
  /// `metric_format::title`.
  std::string prefix;
  metric_names names;
  size_t min_width = 10;

  std::string header() const;
  std::string row(const metric_set& values) const;
};

} // namespace caps
