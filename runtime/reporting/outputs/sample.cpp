#include "runtime/reporting/outputs/sample.hpp"

#include <fmt/format.h>

#include <cmath>

namespace caps {

namespace {

/// The perplexity of a poor trial can have hundreds of digits.
std::string bounded_decimal(double x, int digits) {
  return std::abs(x) < 1e15 ? fmt::format("{:.{}f}", x, digits)
                            : fmt::format("{:.2e}", x);
}

double squares_around_mean(const sample& of) {
  auto mean = of.mean();
  double result = 0;
  for (auto x : of.values())
    result += (x - mean) * (x - mean);
  return result;
}

} // namespace

double sample::mean() const {
  double sum = 0;
  for (auto x : values_)
    sum += x;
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
