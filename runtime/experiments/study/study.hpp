#pragma once

#include "actors/observation/metric_set.hpp"
#include "runtime/experiments/study/early_stopping.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// A row or column of a study table: its name and the scenario overrides
/// (`key=value`) for its cells.
struct study_line {
  std::string name;
  std::vector<std::string> settings;
};

/// Published reference results for a cell, from one or more runs.
struct published_runs {
  std::vector<double> values;
  /// Runs that did not converge.
  size_t diverged = 0;

  bool empty() const noexcept { return values.empty() && diverged == 0; }
};

/// One cell: a scenario, run once for every seed.
struct study_cell {
  /// "table/row/column", usable as a relative path.
  std::string name;
  /// Overrides from the study, table, row and column, in this order.
  std::vector<std::string> settings;
  published_runs published;
  /// A scenario to run under its own name; empty for the base of the study.
  std::filesystem::path scenario{};

  /// Whether the name contains `text`, given as a title or in path form.
  bool name_matches(const std::string& text) const;
};

/// A table: the cross product of its rows and columns.
struct study_table {
  std::string title;
  std::vector<study_line> rows;
  std::vector<study_line> columns;
  /// In row-major order.
  std::vector<study_cell> cells;
  /// Number of cross-validation folds, each a separate run per cell and seed; 0
  /// uses the scenario's own validation split.
  int64_t folds = 0;
  /// Whether the rows are the configurations of a hyperparameter search.
  bool is_search = false;
  /// Early stopping policy of the search.
  stopping_rule stopping;

  /// The table's subdirectory in the study's output directory.
  std::string folder() const {
    const auto& name = cells.front().name;
    return name.substr(0, name.find('/'));
  }

  const study_cell& cell(size_t row, size_t column) const {
    return cells[row * columns.size() + column];
  }
};

/// A secondary metric, shown in separate tables.
struct study_metric {
  /// A key of summary.json, or the cost of reaching the target:
  /// `seconds_to_target` or `bytes_to_target`.
  std::string name;
  std::string title;
  double scale = 1;
  int64_t digits = 2;

  bool needs_target() const { return name.ends_with("_to_target"); }
};

/// A parameter sweep: tables of runs whose rows and columns override a base
/// scenario, optionally with published results to compare with.
struct study {
  std::string name;
  /// The scenario all cells start from.
  std::filesystem::path base;
  std::vector<int64_t> seeds;
  /// The primary metric (a key of summary.json), its scale factor and decimal
  /// places.
  std::string metric = "mean_test_acc";
  double scale = 100;
  int64_t digits = 2;
  /// Whether the smallest value is the best: `best = "smallest"`.
  bool smallest = false;
  /// A difference from the published value is flagged if it is at least this
  /// large and exceeds two standard errors.
  double tolerance = 2;
  /// The metric of `target` and of the learning curves: the one that `metric`
  /// aggregates, or else the scenario's primary metric.
  metric_objective objective{};
  /// Target for the mean of `objective` on the test set.
  std::optional<double> target{};
  std::vector<study_metric> secondary_metrics;
  std::vector<study_table> tables;
  /// One warning per deprecated key in the study file.
  std::vector<std::string> deprecations{};
};

/// Looks up a metric and its direction in the scenarios of a study; `nullopt`
/// stands for their primary metric.
using objective_lookup = std::function<metric_objective(
  const study&, const std::optional<std::string>& metric)>;

/// Reads a study file; README.md lists its keys.
/// @param lookup if empty, the primary metric is accuracy
/// @throws input_error with file, line, column and key if the file is invalid
///   or two cells have the same name
study load_study(const std::filesystem::path& file,
                 const objective_lookup& lookup = {});

} // namespace caps
