#pragma once

#include "runtime/engine/plan.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/reporting/report/finished_run.hpp"
#include "runtime/reporting/report/graph_figure.hpp"
#include "runtime/reporting/report/report_table.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caps {

/// The communication graph of a run, as shown in its report.
struct run_graph {
  /// `nullopt` if the graph is too large to plot.
  std::optional<graph_figure> diagram;
  /// One-line descriptions of properties such as degree and spectral gap.
  std::vector<std::string> facts;
  /// One row per directed edge: mixing weight, traffic, and the final distance
  /// between its nodes' parameters.
  report_table edges;
};

/// Builds the graph from the plan, with mixing weights.
run_graph graph_of(const run_plan& plan, const finished_run& run);

/// Builds the graph from a recording, without weights.
run_graph graph_of(const recording_file& file, const finished_run& run);

/// Builds the graph from the edge metrics alone.
run_graph graph_of(const finished_run& run);

} // namespace caps
