#pragma once

#include "actors/observation/metric_aggregate.hpp"
#include "runtime/reporting/report/finished_run.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// The final metrics of a run, as in summary.json.
struct final_metrics {
  /// The metrics of the nodes' last rows, combined. See `final_aggregate`.
  metric_aggregate metrics;
  /// The metric that ranks runs, and whether higher is better.
  metric_objective primary;
  /// From the last position at which it was measured.
  std::optional<double> consensus_distance;
  uint64_t bytes_sent = 0;
  /// The last position (epoch, step, round or interval) that any node
  /// completed; with servers, that any server did.
  int64_t length = 0;
  /// Simulated or elapsed time.
  double seconds = 0;
};

final_metrics final_metrics_of(const finished_run& run);

/// Returns each node's last metrics row.
std::map<node_id, metrics_row> last_rows(const finished_run& run);

/// Returns display names for runs: the scenario name, plus the source path if
/// the name is ambiguous.
std::vector<std::string> names_of(std::span<const finished_run> runs);

} // namespace caps
