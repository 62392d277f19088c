#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/reporting/outputs/csv_file.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// Writes metrics.csv incrementally, with one row per node and evaluation.
/// Times are in seconds and accuracies in [0, 1]; unmeasured values are empty
/// fields. A new metric gets its columns when it is first reported.
class metrics_csv final : public run_observer {
public:
  /// @param declared the metrics that are known before the run
  /// @throws error if the file cannot be created
  metrics_csv(const std::filesystem::path& file, const metric_names& declared,
              progress_unit unit = progress_unit::epoch);

  void notify(const run_event& event) override;

private:
  void add_missing_columns(const metrics_row& row);
  void append(const metrics_row& row);

  progress_unit unit_;
  std::vector<std::string> columns_;
  csv_file out_;
  stopwatch stopwatch_;
};

} // namespace caps
