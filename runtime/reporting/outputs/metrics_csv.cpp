// Writes metrics.csv incrementally, with one row per node and evaluation.
// `virtual_time` is the run's own time, on either clock. `on_row_` passes each
// written row to the user's Python callbacks, which may then end the run.

#include "runtime/reporting/outputs/metrics_csv.hpp"

#include "actors/observation/metric_columns.hpp"
#include "messages/base/options.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// Returns the columns with which metrics.csv starts. It omits the columns of
/// metrics that the task has not `declared`, such as accuracy in a regression.
std::vector<std::string> initial_columns(const metric_names& declared,
                                         progress_unit unit) {
  std::vector<std::string> result{"node",
                                  position_key(unit),
                                  "step",
                                  "virtual_time",
                                  "wall_time",
                                  "train_loss",
                                  "val_loss",
                                  "test_loss",
                                  "train_acc",
                                  "val_acc",
                                  "test_acc",
                                  "consensus_distance",
                                  "bytes_sent",
                                  "lr",
                                  "mean_model_test_acc",
                                  "train_samples",
                                  "mean_model_test_loss"};
  std::erase_if(result, [&](const std::string& name) {
    auto column = parse_metric_column(name);
    return column && !declared.contains(column->metric);
  });
  return result;
}

} // namespace

metrics_csv::metrics_csv(const std::filesystem::path& file,
                         const metric_names& declared, progress_unit unit,
                         listener on_row)
  : unit_(unit), columns_(initial_columns(declared, unit)),
    out_(file, fmt::format("{}", fmt::join(columns_, ","))),
    on_row_(std::move(on_row)) {}

void metrics_csv::notify(const run_event& event) {
  match(
    event, [&](const run_started&) { stopwatch_ = {}; },
    [&](const metrics_row& row) {
      add_missing_columns(row);
      append(row);
    });
}

void metrics_csv::add_missing_columns(const metrics_row& row) {
  std::vector<std::string> missing;
  for (const auto& [name, value] : metric_columns(row))
    if (std::ranges::find(columns_, name) == columns_.end())
      missing.push_back(name);
  if (missing.empty())
    return;
  out_.add_columns(missing);
  columns_.insert(columns_.end(), missing.begin(), missing.end());
}

void metrics_csv::append(const metrics_row& row) {
  std::map<std::string, std::string> fields{
    {"node", std::to_string(row.node)},
    {position_key(unit_), std::to_string(row.position)},
    {"step", std::to_string(row.step)},
    {"virtual_time", to_text(row.time)},
    {"wall_time", fmt::format("{:.3f}", stopwatch_.seconds())},
    {"consensus_distance", csv_field(row.consensus_distance)},
    {"bytes_sent", std::to_string(row.bytes_sent)},
    {"lr", csv_field(row.learning_rate)},
    {"train_samples", std::to_string(row.train_samples)}};
  for (const auto& [name, value] : metric_columns(row))
    fields.emplace(name, to_text(value));
  std::string line;
  for (const auto& name : columns_)
    line += fields[name] + ',';
  line.back() = '\n';
  out_.append(line);
  if (on_row_)
    on_row_(fields);
}

} // namespace caps
