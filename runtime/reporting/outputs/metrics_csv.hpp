#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/reporting/outputs/append_only_file.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"

#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace caps {

/// Writes metrics.csv incrementally, with one row per node and evaluation.
/// Times are in seconds and accuracies in [0, 1]; unmeasured values are empty
/// fields. A new metric gets its columns when it is first reported, which
/// rewrites the file.
class metrics_csv final : public run_observer {
public:
  /// Receives each written row as text by column; fields may be empty.
  using listener
    = std::function<void(const std::map<std::string, std::string>&)>;

  /// @param declared the metrics that are known before the run
  /// @param on_row may be empty
  /// @throws error if the file cannot be created
  metrics_csv(const std::filesystem::path& file, const metric_names& declared,
              progress_unit unit = progress_unit::epoch, listener on_row = {});

  /// Gives the rows before `run_resumed` their earlier values of `wall_time`.
  /// Later rows continue from the last value that was used.
  void restore_wall_times(std::deque<double> earlier) {
    earlier_wall_times_ = std::move(earlier);
  }

  void notify(const run_event& event) override;

private:
  void append(const metrics_row& row);
  /// Atomically rewrites the file with more columns, empty in existing rows.
  void add_columns(const std::vector<std::string>& names);

  progress_unit unit_;
  std::vector<std::string> columns_;
  append_only_file out_;
  std::deque<double> earlier_wall_times_;
  /// The value of `wall_time` at which `stopwatch_` started.
  double wall_time_offset_ = 0;
  stopwatch stopwatch_;
  listener on_row_;
};

} // namespace caps
