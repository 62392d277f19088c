// Converts between the metrics of a row and the names of their columns, such as
// "test_acc", in metrics.csv, recordings and snapshots. Also tells whether a
// protocol's metric is a histogram.

#include "actors/observation/metric_columns.hpp"

#include <array>
#include <cstring>

#include <algorithm>

namespace caps {

namespace {

constexpr std::array column_prefixes{
  std::pair{"train_", &metrics_row::train},
  std::pair{"val_", &metrics_row::validation},
  std::pair{"test_", &metrics_row::test},
  std::pair{"mean_model_test_", &metrics_row::mean_model}};

} // namespace

std::optional<metric_column> parse_metric_column(const std::string& name) {
  // This column is a count, and not the training metric "samples".
  if (name == "train_samples")
    return std::nullopt;
  if (name == epsilon_metric || name == privacy_steps_metric)
    return metric_column{&metrics_row::privacy, name};
  for (auto [prefix, split] : column_prefixes)
    if (name.starts_with(prefix))
      return metric_column{split, name.substr(std::strlen(prefix))};
  return std::nullopt;
}

std::vector<std::pair<std::string, double>>
metric_columns(const metrics_row& row) {
  std::vector<std::pair<std::string, double>> result;
  for (auto [prefix, split] : column_prefixes)
    for (const auto& [name, value] : row.*split)
      result.emplace_back(prefix + name, value);
  result.insert(result.end(), row.privacy.begin(), row.privacy.end());
  return result;
}

bool is_histogram_bin(const metric_value& metric,
                      std::span<const metric_value> report) {
  // The histograms that a server keeps per worker may have only the bin 0.
  if (!metric.subject.empty()
      && (metric.name == "staleness" || metric.name == "steps_ahead"))
    return true;
  return std::ranges::any_of(report, [&](const metric_value& other) {
    return other.name == metric.name && other.bin != 0;
  });
}

} // namespace caps
