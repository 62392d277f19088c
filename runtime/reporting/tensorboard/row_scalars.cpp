// Converts a node's row of metrics, or the aggregate of an evaluation, to
// TensorBoard scalars. The "mean model" is the average of the nodes'
// parameters.

#include "runtime/reporting/tensorboard/row_scalars.hpp"

#include "runtime/reporting/outputs/metric_format.hpp"

namespace caps {

namespace {

void add_scalar(const metric_column& column, double value,
                std::vector<tagged_scalar>& to) {
  if (auto tag = tag_of_column(column); !tag.empty())
    to.push_back({std::move(tag), value});
}

} // namespace

std::string tag_of_column(const metric_column& column) {
  return metric_format{column.metric}.label
         + std::string{column.declaration->chart.tag};
}

std::vector<tagged_scalar> scalars_of(const metrics_row& row,
                                      progress_unit unit) {
  std::vector<tagged_scalar> result{
    {position_key(unit), static_cast<double>(row.position)}};
  for (const auto& [column, value] : column_values(row))
    if (column.declaration->aggregation != column_aggregation::shared)
      add_scalar(column, value, result);
  return result;
}

std::vector<tagged_scalar> scalars_of(const metric_aggregate& aggregate,
                                      int64_t position, progress_unit unit) {
  std::vector<tagged_scalar> result{
    {position_key(unit), static_cast<double>(position)}};
  for (const auto& [name, statistics] : aggregate.columns)
    add_scalar(parse_metric_column(name).value(), statistics.value, result);
  return result;
}

} // namespace caps
