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

/// A run's metrics as functions of their cost in time and traffic. Reports,
/// plots and studies use these curves to compare runs.
struct cost_curves {
  /// The curve of each column of metrics.csv, with its points sorted by time.
  std::map<std::string, std::vector<cost_point>> columns;
  /// The total bytes that all nodes have sent, by time in seconds.
  std::map<double, uint64_t> traffic;

  uint64_t bytes_at(double time) const;
};

/// Computes the curves. Nodes report at different times, so a point averages
/// each node's latest value up to that time, and never uses a later value.
/// scenarios/result_rules.md has the rules.
///
/// A curve has at most one point per cut (a joint evaluation of the nodes), and
/// about 2,000 points between cuts. Each column takes O(n log n) time for n
/// rows.
cost_curves cost_curves_of(const finished_run& run);

} // namespace caps
