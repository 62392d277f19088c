#pragma once

#include "actors/observation/run_event.hpp"

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace caps {

// metrics.csv, recordings and snapshots store a metric M in the columns
// train_M, val_M, test_M and mean_model_test_M.

/// The location of a column in a `metrics_row`.
struct metric_column {
  metric_set metrics_row::* split;
  std::string metric;

  std::optional<double> get(const metrics_row& row) const {
    return (row.*split).get(metric);
  }

  void set(metrics_row& row, std::optional<double> value) const {
    (row.*split).set(metric, value);
  }
};

/// Parses a name such as "test_acc"; `nullopt` for other columns, such as "lr".
std::optional<metric_column> parse_metric_column(const std::string& name);

/// Whether a column combines the models of all nodes at one evaluation (a cut).
/// Every row repeats its value, which exists only at the time of the latest of
/// them.
inline bool is_column_of_cut(const std::string& name) {
  return name == "consensus_distance" || name.starts_with("mean_model_test_");
}

/// Returns the column name and value of each metric in `row`.
std::vector<std::pair<std::string, double>>
metric_columns(const metrics_row& row);

/// Whether a protocol's metric is one bin of a histogram, rather than a scalar.
/// @param report all metrics that the node has reported together with it
bool is_histogram_bin(const metric_value& metric,
                      std::span<const metric_value> report);

} // namespace caps
