#pragma once

#include "models/errors.hpp"
#include "runtime/study/rivals.hpp"
#include "runtime/study/study.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// What came of a run.
struct study_outcome {
  std::optional<double> value;
  /// Those that the study shows besides; nothing for what the run has not.
  std::vector<std::optional<double>> also;
  bool diverged = false;
  double wall_seconds = 0;
  /// Why it failed otherwise.
  std::string failure;
  exit_code code = exit_code::success;
  bool degraded = false;
  std::vector<std::string> warnings{};

  /// Whether there is nothing to be had by another try.
  bool is_final() const { return value.has_value() || diverged; }
};

/// Where a search has stopped a run.
struct study_stop {
  int64_t epoch = 0;
  double value = 0;
};

/// One run of one cell.
struct study_run {
  const study_table* table = nullptr;
  const study_cell* cell = nullptr;
  int64_t seed = 0;
  /// The part of the training samples that is held out, if they are in parts.
  int64_t fold = 0;
  std::filesystem::path out;
  /// The scenario with every key written out.
  std::string scenario;
  int64_t epochs = 0;
  /// Nodes that are measured after each epoch.
  size_t measured = 0;
  /// Whether its recording tells where it goes on.
  bool has_events = false;

  /// In a search: what it was worth after its epochs so far.
  learning_curve values = {};
  /// Whether its folder holds a part of it, from which it can go on.
  bool begun = false;
  std::optional<study_outcome> outcome = {};
  std::optional<study_stop> stopped = {};

  /// With the median rule: those it is compared with, its number there, and
  /// whether that was done for all that is known of it.
  rivals* others = nullptr;
  size_t number = 0;
  bool judged = true;

  bool is_over() const { return stopped || (outcome && judged); }
};

/// Where a run of a search writes its values: a line for each epoch.
inline constexpr auto values_name = "values.csv";

/// Fills in what the folder of a run holds of it, if it is of this scenario.
/// Throws `input_error` if its summary has no such value as the study shows.
void read_results(const study& of, study_run& run);

/// What is in a run's summary, if it has one.
std::optional<study_outcome> read_outcome(const study& of,
                                          const std::filesystem::path& folder);

} // namespace caps
