#pragma once

#include "runtime/cli/json_output.hpp"
#include "runtime/cli/study_run.hpp"
#include "runtime/report/sample.hpp"
#include "runtime/study/study.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// What came of the runs of a cell.
struct cell_result {
  sample values;
  /// Those that the study shows besides, of the runs that have them.
  std::vector<sample> also;
  size_t diverged = 0;
  size_t failed = 0;
  /// Number of degraded runs among `values`.
  size_t degraded = 0;
  /// The distinct warnings of all runs.
  std::vector<std::string> warnings;
  /// By a search, before their last epoch.
  std::vector<study_stop> stopped;
};

/// A table as people see it.
struct shown_table {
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

/// What came of the runs of a study, beside what was published of the same. The
/// study outlives it.
class study_tables {
public:
  explicit study_tables(const study& x) : study_(&x) {}

  /// Adds what came of a run that was not stopped.
  void add(const study_cell& x, const study_outcome& outcome);

  /// Adds where a run was stopped.
  void add(const study_cell& x, const study_stop& stop);

  /// What came of a cell; null if none of its runs is over.
  const cell_result* find(const study_cell& x) const;

  /// The values of a table, and below them each other number that the study
  /// shows.
  std::vector<shown_table> shown(const study_table& x) const;

  /// The rows of a table in the order in which they are shown.
  std::vector<size_t> rows_of(const study_table& x) const;

  /// Each table as Markdown. Where settings are looked for, the best rows come
  /// first.
  std::string markdown() const;

  json_object json() const;

  /// The cell with the best value in the first column of a table; null if there
  /// is none.
  const study_cell* best_of(const study_table& x) const;

private:
  /// That of a cell, to be added to.
  cell_result& result_of(const study_cell& x);
  std::optional<double> mean_of(const study_cell& x) const;
  /// What sorts settings: those that came to their end by their value, before
  /// those that were stopped, by when and where.
  std::pair<double, double> rank_of(const study_cell& x) const;
  std::string text_of(const study_cell& x) const;
  /// Of a number that the study shows besides.
  std::string text_of(const study_cell& x, size_t figure) const;
  std::string stop_text(const cell_result& x) const;
  json_object json(const study_cell& x) const;
  bool differs(const cell_result& x, const published_runs& published) const;

  const study* study_;
  std::map<const study_cell*, cell_result> results_;
};

} // namespace caps
