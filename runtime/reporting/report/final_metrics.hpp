#pragma once

#include "runtime/reporting/report/finished_run.hpp"
#include "runtime/reporting/report/report_table.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// The final metrics of a run, as in summary.json.
struct final_metrics {
  /// Over the last rows of all evaluated nodes.
  std::optional<double> mean_test_accuracy;
  std::optional<double> worst_test_accuracy;
  std::optional<double> mean_test_loss;
  /// Over the nodes that train.
  std::optional<double> mean_train_loss;
  /// From the last epoch in which they were measured.
  std::optional<double> consensus_distance;
  std::optional<double> mean_model_accuracy;
  uint64_t bytes_sent = 0;
  /// Total over the nodes that train.
  int64_t steps = 0;
  /// The last epoch that any node completed.
  int64_t epochs = 0;
  /// Simulated or elapsed time.
  double seconds = 0;
};

final_metrics final_metrics_of(const finished_run& run);

/// Returns each node's last metrics row, by ascending ID.
std::vector<metrics_row> last_rows(const finished_run& run);

/// Whether the run has parameter servers.
bool has_servers(const finished_run& run);

/// Returns "node 3" or, in a run with servers, "worker 3" or "server 5".
std::string name_of(const finished_run& run, node_id node);

/// Returns display names for runs: the scenario name, plus the source path if
/// the name is ambiguous.
std::vector<std::string> names_of(std::span<const finished_run> runs);

/// Tabulates the final metrics of each run.
report_table final_table(std::span<const finished_run> runs);

/// Tabulates the final metrics of each node.
report_table node_table(const finished_run& run);

} // namespace caps
