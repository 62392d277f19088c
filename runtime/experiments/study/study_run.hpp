#pragma once

#include "actors/observation/progress_unit.hpp"
#include "messages/base/errors.hpp"
#include "runtime/experiments/study/study.hpp"
#include "runtime/experiments/study/trials.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// The result of one run of a study.
struct study_outcome {
  std::optional<double> value;
  /// Secondary metrics; `nullopt` where the run has no value.
  std::vector<std::optional<double>> secondary_metrics;
  bool diverged = false;
  double wall_seconds = 0;
  /// Error message of a failed run.
  std::string failure;
  exit_code code = exit_code::success;
  bool degraded = false;
  std::vector<std::string> warnings{};

  /// Whether a retry would give the same result.
  bool is_final() const { return value.has_value() || diverged; }
};

/// The position and metric value at which a trial was stopped early.
struct study_stop {
  int64_t position = 0;
  double value = 0;
  progress_unit unit = progress_unit::epoch;
};

/// One run of a study: a table cell with a given seed and fold.
struct study_run {
  const study_table* table = nullptr;
  const study_cell* cell = nullptr;
  int64_t seed = 0;
  /// Index of the validation fold in cross-validation.
  int64_t fold = 0;
  std::filesystem::path out;
  /// The resolved scenario as TOML.
  std::string scenario;
  progress_unit unit = progress_unit::epoch;
  /// For early stopping: the run's length and the first position at which it is
  /// compared, in `unit`.
  int64_t length = 0;
  int64_t first_compared = 1;
  /// Number of nodes in each evaluation.
  size_t measured = 0;
  /// Whether the run records events, which resuming requires.
  bool has_events = false;
  metric_selection selection{};

  /// In a search: the metric by position so far.
  learning_curve values = {};
  /// Whether `out` holds a partial run that can be resumed.
  bool begun = false;
  std::optional<study_outcome> outcome = {};
  std::optional<study_stop> stopped = {};

  /// For the median stopping rule: the comparison group, this run's index in
  /// it, and whether the rule has been applied to all known values.
  trials* others = nullptr;
  size_t number = 0;
  bool median_rule_applied = true;

  bool is_over() const { return stopped || (outcome && median_rule_applied); }
};

/// The file in which a trial logs its metric, one row per evaluation.
inline constexpr auto values_name = "values.csv";

/// Loads existing results from the run's directory if they match its scenario.
/// @throws input_error if the summary lacks the study's metric
void read_results(const study& of, study_run& run);

/// Reads a run's outcome from summary.json; `nullopt` if there is none.
std::optional<study_outcome> read_outcome(const study& of,
                                          const std::filesystem::path& folder);

} // namespace caps
