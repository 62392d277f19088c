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
  for (const auto& [node, x] : last) {
    result.bytes_sent += x.bytes_sent;
    result.seconds = std::max(result.seconds, x.time);
  }
  result.primary = run.selection.primary(result.metrics.names);
  auto served = run.has_servers();
  for (const auto& x : run.rows) {
    if (x.consensus_distance)
      result.consensus_distance = x.consensus_distance;
    if (!served && !x.mean_model.empty())
      result.metrics.mean_model = x.mean_model;
    // Fast workers may get ahead of the run.
    if (!served || run.is_server(x.node))
      result.length = std::max(result.length, x.position);
  }
  return result;
}

std::map<node_id, metrics_row> last_rows(const finished_run& run) {
  std::map<node_id, metrics_row> last;
  for (const auto& x : run.rows)
    last[x.node] = run.has_model ? x : with_earlier_metrics(x, last[x.node]);
  return last;
}

std::vector<std::string> names_of(std::span<const finished_run> runs) {
  std::map<std::string, int> times;
  for (const auto& x : runs)
    ++times[x.name];
  std::vector<std::string> result;
  for (const auto& x : runs)
    result.push_back(times[x.name] == 1
                       ? x.name
                       : fmt::format("{} ({})", x.name, x.source.string()));
  return result;
}

} // namespace caps
