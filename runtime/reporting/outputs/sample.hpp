#pragma once

#include <string>
#include <vector>

namespace caps {

/// Sample statistics of one metric across runs, such as the seeds of a scenario
/// in `caps_runtime compare`. It is unrelated to the samples of a dataset.
class sample {
public:
  void add(double x) { values_.push_back(x); }

  bool empty() const noexcept { return values_.empty(); }

  size_t size() const noexcept { return values_.size(); }

  const std::vector<double>& values() const noexcept { return values_; }

  double mean() const;

  /// Sample standard deviation.
  /// @pre size() >= 2
  double deviation() const;

  /// Returns "81.20" for one value, "81.20 ± 0.31" for several, and "-" for
  /// none.
  std::string text(double scale, int digits) const;

private:
  std::vector<double> values_;
};

} // namespace caps
