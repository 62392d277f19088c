#pragma once

#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/reporting/report/finished_run.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// The communication graph of a run, as shown in its report.
struct run_graph {
  /// Including parameter servers.
  int64_t nodes = 0;
  /// Maps a pair of sender and receiver to the receiver's mixing weight for the
  /// sender; `nullopt` if it is unknown or unused.
  std::map<std::pair<int64_t, int64_t>, std::optional<double>> edges;
  /// One-line descriptions of properties such as degree and spectral gap.
  std::vector<std::string> facts;
};

/// Builds the graph from the plan, with mixing weights.
run_graph graph_of(const run_plan& plan, const finished_run& run);

/// Builds the graph without weights, from the recording or, if `file` is null,
/// from the edge metrics.
run_graph graph_without_weights(const recording_file* file,
                                const finished_run& run);

/// Whether a drawing of a graph of this size is legible.
/// @param edges counting each direction
constexpr bool is_drawable(int64_t nodes, int64_t edges) {
  return nodes <= 500 && edges <= 6000;
}

/// Returns the number of columns of a grid or torus; 0 for other graphs.
int64_t grid_columns(const run_graph& graph, const finished_run& run);

} // namespace caps
