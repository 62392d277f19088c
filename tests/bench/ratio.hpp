#pragma once

#include <functional>
#include <string>
#include <vector>

namespace caps::bench {

/// Two workloads to compare. Each call runs one unit of work. They may share
/// captured state.
struct workload_pair {
  std::function<void()> subject;
  std::function<void()> baseline;
};

/// Defines a ratio and the direction of its goal.
enum class ratio_kind {
  /// Baseline time divided by subject time; the goal is a minimum.
  speedup,
  /// Subject time divided by baseline time; the goal is a maximum.
  relative_cost,
  /// Subject throughput divided by memcpy throughput; the goal is a minimum.
  relative_throughput,
};

/// One row of the ratio table.
struct ratio {
  std::string name;
  std::string baseline;
  ratio_kind how;
  /// 0 for none.
  double goal = 0;
  /// Bytes read and written per call; 0 omits the throughput.
  double subject_bytes = 0;
  double baseline_bytes = 0;
  /// Allocates the workloads. Called immediately before timing.
  std::function<workload_pair()> prepare;
};

/// Times each subject and its baseline alternately, so that both see the same
/// machine load, and prints the medians, ratio and goal. Returns whether all
/// goals were met.
bool print_ratios(const std::vector<ratio>& ratios);

} // namespace caps::bench
