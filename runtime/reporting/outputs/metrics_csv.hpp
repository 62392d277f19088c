#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/reporting/outputs/csv_file.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"

#include <filesystem>

namespace caps {

/// Writes metrics.csv incrementally, with one row per node and epoch. Times are
/// in seconds and accuracies in [0, 1]. Undefined values, such as accuracy in
/// regression, are empty fields.
class metrics_csv final : public run_observer {
public:
  /// Creates the file; throws `error` when that fails.
  explicit metrics_csv(const std::filesystem::path& file);

  void on_start() override { watch_ = {}; }
  void on_row(const metrics_row& row) override;

private:
  csv_file out_;
  stopwatch watch_;
};

} // namespace caps
