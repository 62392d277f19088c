// Computes the final metrics of a finished run from its rows, as summary.json
// has them, and gives runs distinct display names. A position is the epoch,
// step, round or interval of an evaluation.

#include "runtime/reporting/report/final_metrics.hpp"

#include "runtime/reporting/outputs/last_row.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace caps {

final_metrics final_metrics_of(const finished_run& run) {
  final_metrics result;
  auto last = last_rows(run);
  result.metrics = final_aggregate(last, run.excluded_nodes, run.nodes);
  for (const auto& [node, row] : last) {
    result.bytes_sent += row.bytes_sent;
    result.seconds = std::max(result.seconds, row.time);
  }
  result.primary = run.selection.primary(result.metrics.names);
  auto served = run.has_servers();
  for (const auto& row : run.rows) {
    if (row.consensus_distance)
      result.consensus_distance = row.consensus_distance;
    if (!served && !row.mean_model.empty())
      result.metrics.mean_model = row.mean_model;
    // With servers, only their rows give the run's length, because fast workers
    // may get ahead of them.
    if (!served || run.is_server(row.node))
      result.length = std::max(result.length, row.position);
  }
  return result;
}

std::map<node_id, metrics_row> last_rows(const finished_run& run) {
  std::map<node_id, metrics_row> last;
  for (const auto& row : run.rows)
    update_last_row(last[row.node], row, run.has_model);
  return last;
}

std::vector<std::string> names_of(std::span<const finished_run> runs) {
  std::map<std::string, int> times;
  for (const auto& run : runs)
    ++times[run.name];
  std::vector<std::string> result;
  for (const auto& run : runs)
    result.push_back(times[run.name] == 1
                       ? run.name
                       : fmt::format("{} ({})", run.name, run.source.string()));
  return result;
}

} // namespace caps
