#pragma once

#include "runtime/reporting/report/finished_run.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace caps {

/// The mean and range of the nodes' latest values, from `time` on.
struct cost_point {
  double time = 0;
  double mean = 0;
  double min = 0;
  double max = 0;
};

/// A run's metrics by time and by traffic.
struct cost_curves {
  /// By column of metrics.csv, in ascending time.
  std::map<std::string, std::vector<cost_point>> columns;
  /// The bytes that all nodes have sent, from each time of a row on.
  std::map<double, uint64_t> traffic;

  uint64_t bytes_at(double time) const;
};

/// Computes the curves of reports, plots and studies, in which no value appears
/// before it exists. scenarios/result_rules.md has the rules.
///
/// A curve has at most one point per cut, and about 2,000 more. Each column
/// takes O(n log n) time for n rows.
cost_curves cost_curves_of(const finished_run& run);

} // namespace caps
