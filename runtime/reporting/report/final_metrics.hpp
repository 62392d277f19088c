#pragma once

#include "runtime/reporting/outputs/metric_aggregate.hpp"
#include "runtime/reporting/report/finished_run.hpp"
#include "runtime/reporting/report/report_table.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// The final metrics of a run, as in summary.json.
struct final_metrics {
  /// See `final_aggregate`.
  metric_aggregate metrics;
  metric_objective primary;
  /// From the last position at which it was measured.
  std::optional<double> consensus_distance;
  uint64_t bytes_sent = 0;
  /// Total over the nodes that train.
  int64_t steps = 0;
  /// The last position that any node completed.
  int64_t length = 0;
  /// Simulated or elapsed time.
  double seconds = 0;
};

final_metrics final_metrics_of(const finished_run& run);

/// Returns each node's last metrics row.
std::map<node_id, metrics_row> last_rows(const finished_run& run);

/// Whether the run has parameter servers.
bool has_servers(const finished_run& run);

/// Returns "node 3" or, in a run with servers, "worker 3" or "server 5".
std::string name_of(const finished_run& run, node_id node);

/// Returns display names for runs: the scenario name, plus the source path if
/// the name is ambiguous.
std::vector<std::string> names_of(std::span<const finished_run> runs);

/// A metric column of a table that compares runs.
struct result_column {
  report_column header;
  std::string metric;
  /// The field of summary.json that the column shows.
  std::string field;
};

/// Returns columns for the mean, the worst node and the averaged model of each
/// `primary` metric, then for the mean of the other `tested` metrics.
std::vector<result_column> result_columns(const metric_names& primary,
                                          const metric_names& tested);

/// Tabulates the final metrics of each run.
report_table final_table(std::span<const finished_run> runs);

/// Tabulates the final metrics of each node.
report_table node_table(const finished_run& run);

/// Returns the unit in which runs are compared: steps if any run counts steps.
progress_unit common_unit(std::span<const finished_run> runs);

/// Returns rows whose `bytes_sent` add up to the traffic so far at each
/// position. These are the run's rows, except that idle federated clients have
/// none: the server's rows then stand for all nodes.
std::vector<metrics_row> cost_rows(const finished_run& run);

/// Returns the factor that converts a run's positions to `unit`.
/// @pre `unit` is the run's own unit or steps
int64_t position_scale(const finished_run& run, progress_unit unit);

} // namespace caps
