// The mean and standard deviation of one metric across several runs, such as
// those with different seeds. "Sample" is meant statistically, not as a
// training example.

#include "runtime/reporting/outputs/sample.hpp"

#include <fmt/format.h>

#include <cmath>

namespace caps {

namespace {

/// Formats a number, in scientific notation if it is huge. The perplexity of a
/// poor trial would otherwise have hundreds of digits.
std::string bounded_decimal(double value, int digits) {
  return std::abs(value) < 1e15 ? fmt::format("{:.{}f}", value, digits)
                                : fmt::format("{:.2e}", value);
}

double squares_around_mean(const sample& runs) {
  auto mean = runs.mean();
  double result = 0;
  for (auto value : runs.values())
    result += (value - mean) * (value - mean);
  return result;
}

} // namespace

double sample::mean() const {
  double sum = 0;
  for (auto value : values_)
    sum += value;
  return sum / static_cast<double>(values_.size());
}

double sample::deviation() const {
  return std::sqrt(squares_around_mean(*this)
                   / static_cast<double>(values_.size() - 1));
}

std::string sample::text(double scale, int digits) const {
  if (values_.empty())
    return "-";
  auto result = bounded_decimal(scale * mean(), digits);
  if (values_.size() > 1)
    result += " ± " + bounded_decimal(scale * deviation(), digits);
  return result;
}

} // namespace caps
