#pragma once

#include "runtime/experiments/study/study.hpp"
#include "runtime/experiments/study/study_run.hpp"
#include "runtime/reporting/outputs/json_output.hpp"
#include "runtime/reporting/outputs/sample.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// The aggregated results of one cell's runs.
struct cell_result {
  sample values;
  /// Secondary metrics, over the runs that have them.
  std::vector<sample> secondary_metrics;
  size_t diverged = 0;
  size_t failed = 0;
  /// Error of the last run that failed or diverged.
  std::string last_error;
  /// Number of degraded runs among `values`.
  size_t degraded = 0;
  /// The distinct warnings of all runs.
  std::vector<std::string> warnings;
  /// Trials that were stopped early.
  std::vector<study_stop> stopped;
};

/// A table with its cells formatted for display.
struct formatted_study_table {
  struct row {
    std::string name;
    std::vector<std::string> cells;
  };

  std::string title;
  std::vector<std::string> columns;
  std::vector<row> rows;
  /// One line for each cell that has warnings.
  std::vector<std::string> warnings{};
};

/// Aggregates the results of a study into tables and compares them with
/// published values. The study must outlive this object.
class study_tables {
public:
  explicit study_tables(const study& x) : study_(&x) {}

  /// Adds the outcome of a run that was not stopped early.
  void add(const study_cell& x, const study_outcome& outcome);

  /// Adds a trial that was stopped early.
  void add(const study_cell& x, const study_stop& stop);

  /// Returns a cell's results; null if none of its runs has finished.
  const cell_result* find(const study_cell& x) const;

  /// Formats the table of the primary metric, followed by one per secondary
  /// metric.
  std::vector<formatted_study_table> shown(const study_table& x) const;

  /// Returns the row indices in display order.
  std::vector<size_t> rows_of(const study_table& x) const;

  /// Renders all tables as Markdown. Search tables list the best rows first.
  std::string markdown() const;

  json_object json() const;

  /// Renders a table as CSV at full precision, with one line per cell and
  /// metric. Values are scaled as displayed.
  std::string csv(const study_table& x) const;

  /// Summarizes a table in sentences: the highest and lowest mean of each
  /// column, and the cells that differ from published values.
  std::vector<std::string> findings(const study_table& x) const;

  /// Returns the best cell in the first column; null if there is none.
  const study_cell* best_of(const study_table& x) const;

private:
  /// Returns a cell's results, creating them if needed.
  cell_result& result_of(const study_cell& x);
  std::optional<double> mean_of(const study_cell& x) const;
  /// Sort key: completed configurations by value, then early-stopped ones by
  /// position and value.
  std::pair<double, double> rank_of(const study_cell& x) const;
  std::string text_of(const study_cell& x) const;
  /// Formats a secondary metric.
  std::string text_of(const study_cell& x, size_t figure) const;
  std::string stop_text(const cell_result& x) const;
  json_object json(const study_cell& x) const;
  bool differs(const cell_result& x, const published_runs& published) const;

  const study* study_;
  std::map<const study_cell*, cell_result> results_;
};

} // namespace caps
