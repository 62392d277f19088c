#pragma once

#include "actors/observation/cut_times.hpp"
#include "runtime/recording/format/query.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace caps {

/// One value of a metric series: a row of the table `metric`.
struct recorded_metric {
  /// The last event that started before the measurement.
  int64_t sequence = 0;
  /// Simulated or elapsed time in nanoseconds.
  int64_t time = 0;
  /// -1 for a metric of the whole run.
  int64_t node = -1;
  /// The evaluation to which the value belongs, counted in
  /// `recording_file::report_unit`: epochs, steps, rounds or intervals.
  std::optional<int64_t> position;
  std::optional<int64_t> step;
  std::string name;
  /// `nullopt` for NaN, which SQLite stores as NULL.
  std::optional<double> value;

  double seconds() const { return static_cast<double>(time) / 1e9; }
};

/// Reads a metric from a result row that starts with the columns sequence,
/// time, node, epoch, step, name and value.
recorded_metric metric_of(query& row);

/// Reads the metric series of a recording, in the order of measurement, for the
/// debugger, the viewer and reports. Throws like `query`.
class metric_reader {
public:
  /// Reads all metrics. `file` must outlive the reader.
  explicit metric_reader(recording_file& file);

  /// Reads only the metric `name`, for a curve. A value that combines several
  /// nodes, such as the consensus distance, gets the time at which the last of
  /// them reached the evaluation (see `cut_times`).
  metric_reader(recording_file& file, const std::string& name);

  /// Returns `nullopt` after the last value.
  std::optional<recorded_metric> next();

private:
  query rows_;
  /// Empty for a metric of single nodes.
  cut_times<int64_t> cuts_;
};

} // namespace caps
