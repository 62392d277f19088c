// The label, unit and precision with which outputs display a metric.

#include "runtime/reporting/outputs/metric_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

metric_format::metric_format(std::string metric)
  : name(std::move(metric)), label(name) {
  if (name == accuracy_metric) {
    label = "accuracy";
    unit = " %";
    scale = 100;
  }
  if (name == accuracy_metric || name == perplexity_metric)
    digits = 2;
}

std::string metric_format::text(const std::optional<double>& value) const {
  if (!value)
    return "-";
  auto scaled = scale * *value;
  if (std::isnan(scaled))
    return "nan";
  if (auto size = std::abs(scaled); size >= 1e6 || (size > 0 && size < 1e-4))
    return fmt::format("{:.2e}", scaled);
  return fmt::format("{:.{}f}", scaled, digits);
}

std::string metric_format::title(const std::string& prefix) const {
  return prefix.empty() ? label + unit
                        : fmt::format("{} {}{}", prefix, name, unit);
}

std::string metric_format::phrase(double value) const {
  return fmt::format("{} {}{}", label, text(value), unit);
}

std::string metric_text_columns::header() const {
  std::string result;
  for (const auto& name : names)
    result
      += fmt::format(" {:>{}}", metric_format{name}.title(prefix), min_width);
  return result;
}

std::string metric_text_columns::row(const metric_set& values) const {
  std::string result;
  for (const auto& name : names) {
    metric_format format{name};
    result += fmt::format(" {:>{}}", format.text(values.get(name)),
                          std::max(min_width, format.title(prefix).size()));
  }
  return result;
}

} // namespace caps
