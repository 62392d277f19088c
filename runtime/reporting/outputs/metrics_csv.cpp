// Writes metrics.csv incrementally, with one row per node and evaluation.
// `virtual_time` is the run's own time, on either clock. `on_row_` passes each
// written row to the user's Python callbacks, which may then end the run.

#include "runtime/reporting/outputs/metrics_csv.hpp"

#include "actors/observation/metric_columns.hpp"
#include "messages/base/csv_text.hpp"
#include "messages/base/files.hpp"
#include "messages/base/options.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// Returns the columns that identify a row, followed by the first metrics.
std::vector<std::string> initial_header(const metric_names& declared,
                                        progress_unit unit) {
  auto result = initial_columns(declared);
  result.insert(result.begin(), {"node", position_key(unit), "step",
                                 "virtual_time", "wall_time"});
  return result;
}

} // namespace

metrics_csv::metrics_csv(const std::filesystem::path& file,
                         const metric_names& declared, progress_unit unit,
                         listener on_row)
  : unit_(unit), columns_(initial_header(declared, unit)), out_(file),
    on_row_(std::move(on_row)) {
  out_.append(fmt::format("{}\n", fmt::join(columns_, ",")));
}

void metrics_csv::notify(const run_event& event) {
  match(
    event, [&](const run_started&) { stopwatch_ = {}; },
    [&](const run_resumed&) { earlier_wall_times_.clear(); },
    [&](const metrics_row& row) { append(row); });
}

void metrics_csv::append(const metrics_row& row) {
  auto wall_time = wall_time_offset_ + stopwatch_.seconds();
  if (!earlier_wall_times_.empty()) {
    wall_time = wall_time_offset_ = earlier_wall_times_.front();
    earlier_wall_times_.pop_front();
    stopwatch_ = {};
  }
  std::map<std::string, std::string> fields{
    {"node", std::to_string(row.node)},
    {position_key(unit_), std::to_string(row.position)},
    {"step", std::to_string(row.step)},
    {"virtual_time", to_text(row.time)},
    {"wall_time", fmt::format("{:.3f}", wall_time)}};
  std::vector<std::string> missing;
  for (const auto& [column, value] : column_values(row)) {
    if (!column.declaration->is_in_csv)
      continue;
    auto name = column.name();
    fields[name] = column.declaration->unit == column_unit::number
                     ? to_text(value)
                     : fmt::format("{:.0f}", value);
    if (!std::ranges::contains(columns_, name))
      missing.push_back(name);
  }
  if (!missing.empty())
    add_columns(missing);
  std::string line;
  for (const auto& name : columns_)
    line += fields[name] + ',';
  line.back() = '\n';
  out_.append(line);
  if (on_row_)
    on_row_(fields);
}

void metrics_csv::add_columns(const std::vector<std::string>& names) {
  std::string suffix, text;
  for (const auto& name : names)
    suffix += ',' + csv_text(name);
  // Append the names to the header, and empty fields to every other line. A
  // newline within quotes does not end a line.
  auto in_quotes = false;
  for (auto character : text_of_file(out_.path())) {
    if (character == '"')
      in_quotes = !in_quotes;
    else if (character == '\n' && !in_quotes)
      text += std::exchange(suffix, std::string(names.size(), ','));
    text += character;
  }
  out_.replace(text);
  columns_.insert(columns_.end(), names.begin(), names.end());
}

} // namespace caps
