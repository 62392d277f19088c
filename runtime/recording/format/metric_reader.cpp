// Reads the metric series of a recording, in the order of measurement, for the
// debugger, the viewer and reports.

#include "runtime/recording/format/metric_reader.hpp"

#include "actors/observation/metric_columns.hpp"

#include <algorithm>

namespace caps {

namespace {

std::string select_metrics(const std::string& filter) {
  return "SELECT sequence, time, node, epoch, step, name, value FROM metric "
         + filter + " ORDER BY id";
}

} // namespace

recorded_metric metric_of(query& row) {
  return {.sequence = row.number(0),
          .time = row.number(1),
          .node = row.integer(2).value_or(-1),
          .position = row.integer(3),
          .step = row.integer(4),
          .name = row.text(5),
          .value = row.real(6)};
}

metric_reader::metric_reader(recording_file& file)
  : rows_(file, select_metrics("")) {}

metric_reader::metric_reader(recording_file& file, const std::string& name)
  : rows_(file, select_metrics("WHERE name = ?")) {
  rows_.bind(name);
  // A metric that combines the models of all nodes at one evaluation (a "cut")
  // exists only once the last of them has reported, so find that time for each
  // evaluation. The column `epoch` numbers the evaluations. Edge distances use
  // the times of the consensus distance.
  auto column = name.starts_with("edge.distance.")
                  ? metric_column{csv_columns::consensus_distance}
                  : parse_metric_column(name);
  if (!column || column->declaration->aggregation != column_aggregation::shared)
    return;
  query members{file, "SELECT epoch, time FROM metric WHERE name = ? AND "
                      "epoch IS NOT NULL"};
  members.bind(column->name());
  while (members.next())
    cuts_.add(members.number(0), members.number(1));
}

std::optional<recorded_metric> metric_reader::next() {
  if (!rows_.next())
    return std::nullopt;
  auto result = metric_of(rows_);
  result.time = std::max(result.time, cuts_.at(result.position.value_or(-1)));
  return result;
}

} // namespace caps
